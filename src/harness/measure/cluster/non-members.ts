/** Servers that implement the etcd API but are not cluster members. */
import { OperationError } from '../../../common/base/errors.ts';
import type { ControlClient } from './control/index.ts';

interface NonMember {
  readonly program: 'grpc-proxy' | 'kine';
  readonly endpoint: string;
}

const MESSAGES = {
  'grpc-proxy': {
    what: 'an etcd grpc-proxy, which hides the members behind it',
    next: 'Pass the member addresses in --endpoints',
  },
  kine: {
    what: 'kine, not etcd: the Kubernetes data is stored in a SQL database',
    next: 'To test the database disk, run: etcdmark probe DIRECTORY',
  },
};

export class NonMemberError extends OperationError {
  readonly text: string;
  readonly next: string;

  constructor({ program, endpoint }: NonMember) {
    const { what, next } = MESSAGES[program];
    super(`${endpoint} is ${what}. ${next}`);
    this.text = `${endpoint} is ${what}`;
    this.next = next;
  }
}

/** The proxy serves serializable reads from a cache that direct writes to the members do not invalidate. */
export function withoutCache(control: Pick<ControlClient, 'range' | 'watch'>): Pick<ControlClient, 'range' | 'watch'> {
  return {
    range: (request, options) => control.range({ ...request, serializable: false }, options),
    watch: (options) => control.watch(options),
  };
}

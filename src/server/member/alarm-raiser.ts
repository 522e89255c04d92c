/**
 * Raises the NOSPACE alarm when the backend exceeds its quota. As in etcd, the client gets its error only after the
 * alarm is raised, so that any later alarm query sees it.
 */
import { AlarmAction, AlarmType, apiError, type ApiError } from '../../common/api/index.ts';
import type { CostlyRequest } from '../mvcc/index.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import { hexId } from '../peer/membership.ts';
import type { Member } from './member.ts';

export class AlarmRaiser {
  readonly #member: Member;
  /** Callbacks that wait for the NOSPACE alarm to be raised. Undefined if no alarm proposal is in flight. */
  #waiting: (() => void)[] | undefined;

  constructor(member: Member) {
    this.#member = member;
  }

  /** True if the request would exceed the quota. Then `fail` is called when the alarm is raised. */
  refuses(request: CostlyRequest, fail: (error: ApiError) => void): boolean {
    if (this.#member.store.hasRoomForRequest(request)) return false;
    this.#raise(() => fail(apiError('noSpace')));
    return true;
  }

  /** An applied write exceeded the quota. Raises the alarm, unless a member has raised it already. */
  raiseAfterApply(done: () => void): void {
    if (this.#member.store.alarms.isActive(AlarmType.NOSPACE)) done();
    else this.#raise(done);
  }

  #raise(done: () => void): void {
    const { id, log } = this.#member.parts;
    if (this.#member.store.alarms.list(AlarmType.NOSPACE).some((alarm) => alarm.memberId === id)) {
      done();
      return;
    }
    if (this.#waiting !== undefined) {
      this.#waiting.push(done);
      return;
    }
    this.#waiting = [done];
    log.warn('raised alarm; database space exceeded', { 'local-member-id': hexId(id), alarm: 'NOSPACE' });
    const request = codecs.AlarmRequest.encode({
      action: AlarmAction.ACTIVATE,
      memberId: id,
      alarm: AlarmType.NOSPACE,
    });
    const finish = (): void => {
      const waiting = this.#waiting ?? [];
      this.#waiting = undefined;
      for (const each of waiting) each();
    };
    this.#member.propose('alarm', request, { applied: finish, failed: finish });
  }
}

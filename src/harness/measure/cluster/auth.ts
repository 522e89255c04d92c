/** Sets up authentication for started members: a root user with a random password, and the token type. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ControlOptions, withControl } from './control/index.ts';

export const TOKEN_KINDS = ['simple', 'jwt'] as const;
export type TokenKind = (typeof TOKEN_KINDS)[number];

interface MemberAuth {
  readonly flags: readonly string[];
  readonly user: NonNullable<ControlOptions['user']>;
  /** Creates the root user and enables authentication on an empty cluster. */
  enable(connection: ControlOptions): Promise<void>;
}

/** bcrypt's minimum cost. Clients log in before the workload starts, so a higher cost would only waste time. */
const BCRYPT_COST = 4;

/** `dir` must be readable only by its owner. */
export function makeAuth(kind: TokenKind, dir: string): MemberAuth {
  const user = { name: 'root', password: randomBytes(16).toString('hex') };
  return {
    flags: [`--bcrypt-cost=${BCRYPT_COST}`, `--auth-token=${kind === 'jwt' ? jwtOptions(dir) : kind}`],
    user,
    enable: (connection) =>
      withControl(connection, async (control) => {
        await control.roleAdd({ name: 'root' });
        await control.userAdd(user);
        await control.userGrantRole({ user: user.name, role: 'root' });
        await control.authEnable({});
      }),
  };
}

/** etcd's authentication guide uses RS256. */
function jwtOptions(dir: string): string {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const file = join(dir, 'jwt.key');
  writeFileSync(file, privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  return `jwt,priv-key=${file},sign-method=RS256`;
}

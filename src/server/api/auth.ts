/** etcdserverpb.Auth: users, roles and permissions. All requests go through the log, where their permissions are checked. */
import { apiError, METHODS, type MessageName, type Message, type Method } from '../../common/api/index.ts';
import type { UnaryCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import { codecs, type RaftRequestKind } from '../../common/wire/messages/index.ts';
import type { Member } from '../member/member.ts';
import { failCall, respond, serveUnary, whenApplied, type UnaryMethod } from './serving.ts';

export function registerAuth(server: GrpcServer, member: Member): void {
  const serve = (method: Method, kind: RaftRequestKind): void =>
    serveUnary(server, member, method, (_request, call) => propose(member, call, method, kind, call.request));
  serve(METHODS.authEnable, 'authEnable');
  serve(METHODS.authDisable, 'authDisable');
  serve(METHODS.authStatus, 'authStatus');
  serve(METHODS.userGet, 'authUserGet');
  serve(METHODS.userList, 'authUserList');
  serve(METHODS.userDelete, 'authUserDelete');
  serve(METHODS.userGrantRole, 'authUserGrantRole');
  serve(METHODS.userRevokeRole, 'authUserRevokeRole');
  serve(METHODS.roleAdd, 'authRoleAdd');
  serve(METHODS.roleGet, 'authRoleGet');
  serve(METHODS.roleList, 'authRoleList');
  serve(METHODS.roleDelete, 'authRoleDelete');
  serve(METHODS.roleGrantPermission, 'authRoleGrantPermission');
  serve(METHODS.roleRevokePermission, 'authRoleRevokePermission');

  serveUnary(server, member, METHODS.userAdd, (request, call) => {
    const { name, password, options } = request;
    const add = (hashedPassword: string): void => {
      const encoded = codecs.AuthUserAddRequest.encode({ name, options, hashedPassword });
      propose(member, call, METHODS.userAdd, 'authUserAdd', encoded);
    };
    if (options?.noPassword === true) add('');
    else hashPassword(member, call, password, add);
  });

  serveUnary(server, member, METHODS.userChangePassword, ({ name, password, hashedPassword }, call) => {
    const change = (hash: string): void => {
      const encoded = codecs.AuthUserChangePasswordRequest.encode({ name, hashedPassword: hash });
      propose(member, call, METHODS.userChangePassword, 'authUserChangePassword', encoded);
    };
    if (password === '') change(hashedPassword);
    else hashPassword(member, call, password, change);
  });

  serveUnary(server, member, METHODS.authenticate, (request, call) => {
    member.linearize(answering(call, () => login(member, call, request)));
  });
}

function propose(
  member: Member,
  call: UnaryCall,
  { response }: UnaryMethod<MessageName> & { readonly response: MessageName },
  kind: RaftRequestKind,
  encoded: Uint8Array,
): void {
  const waiter = whenApplied(call, (answer) => {
    respond(call, member, response, member.store.currentRevision, answer);
  });
  member.propose(kind, encoded, waiter, member.access.callerOf(call));
}

/**
 * Hashes a password, so that the log never holds it in plaintext. Hashing is expensive, so the caller must be root.
 * etcd checks the caller only after hashing, which lets anyone keep its CPUs busy.
 */
function hashPassword(member: Member, call: UnaryCall, password: string, next: (hash: string) => void): void {
  const { secrets } = member.parts;
  if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES) throw apiError('passwordTooLong');
  const hash = (): void => {
    member.access.checkRoot(call);
    secrets.hash(password, call, (error, hashed) => {
      answering(call, () => next(Buffer.from(hashed, 'latin1').toString('base64')))(error);
    });
  };
  member.linearize(answering(call, hash));
}

/** bcrypt ignores any bytes beyond this length. Source: golang.org/x/crypto/bcrypt. */
const MAX_PASSWORD_BYTES = 72;

function login(member: Member, call: UnaryCall, { name, password }: Message<'AuthenticateRequest'>): void {
  const { parts, auth } = member;
  const { secrets, settings, clock, log } = parts;
  if (!auth.isEnabled) throw apiError('authNotEnabled');
  const { revision } = auth;
  const user = auth.user(name);
  if (user?.options?.noPassword === true) throw apiError('noPasswordUser');
  const hash =
    user === undefined || user.password.length === 0 ? undefined : Buffer.from(user.password).toString('latin1');
  const { jwt } = settings.auth;
  const reply = (token: string): void => {
    if (member.auth.revision === revision) {
      respond(call, member, 'AuthenticateResponse', member.store.currentRevision, { token });
    } else {
      // The auth revision changed during the login, so the password may have changed too. Repeat the login.
      answering(call, () => login(member, call, { name, password }))(undefined);
    }
  };
  const succeed = (): void => {
    const recent = member.access.recentTokenOf(name);
    if (recent !== undefined) {
      reply(recent);
      return;
    }
    const simpleToken = jwt === undefined ? secrets.newToken() : '';
    const waiter = whenApplied(call, (answer) => {
      const { token } = answer as Message<'AuthenticateResponse'>;
      reply(jwt === undefined ? token : jwt.create({ username: name, revision }, clock.wallMs()));
    });
    member.propose('authenticate', codecs.InternalAuthenticateRequest.encode({ name, simpleToken }), waiter);
  };
  secrets.matches(password, hash, call, (error, isMatch) => {
    answering(call, () => {
      if (isMatch) succeed();
      else {
        log.warn('invalid authentication was requested', { user: name.slice(0, MAX_LOGGED_NAME) });
        throw apiError('authFailed');
      }
    })(error);
  });
}

const MAX_LOGGED_NAME = 100;

/** Returns a callback that runs `next`. If the callback receives an error or `next` throws, the call fails. */
function answering(call: UnaryCall, next: () => void): (error: Error | undefined) => void {
  return (error) => {
    try {
      if (error !== undefined) throw error;
      next();
    } catch (thrown) {
      failCall(call, thrown);
    }
  };
}

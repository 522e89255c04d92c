/**
 * The schema of etcd's v3 API (3.4 to 3.7): the field numbers and types of every message. The TypeScript types, the codecs
 * and the JSON gateway are all derived from these tables.
 *
 * A message is `{ fieldName: [number, type] }`, or `[number, type, protoName]` where the name in the .proto file is not the
 * snake_case form of the field name. A type is a scalar, an enum or a message. `[]` after the type means repeated. `?` means
 * that the field is a member of the message's oneof; no message of etcd has two oneofs.
 *
 * Source: etcd v3.7.1 api/etcdserverpb/{rpc,raft_internal,etcdserver}.proto, api/mvccpb/kv.proto, api/authpb/auth.proto,
 * api/membershippb/membership.proto, server/etcdserver/api/{v3lock,v3election}, server/lease/leasepb, grpc health/v1.
 */
import type { ByteString } from '../base/bytes.ts';

/**
 * The scalar types and what they are in TypeScript.
 *
 * A 64-bit integer is a `number` where the server generates the value: every revision, count, Raft term and index is at
 * most 2^53 - 1, and the generating code asserts that. A client may send any 64-bit value. The decoder clamps values
 * beyond ±(2^53 - 1) to ±2^53, which is still strictly greater (or less) than every server-generated value. None of
 * these fields is echoed to the client. IDs are echoed, so they are lossless bigints.
 */
export interface Scalars {
  /** Bytes that are compared: keys, range ends, lock names. */
  key: ByteString;
  /** Bytes that are only stored and returned. */
  bytes: Uint8Array;
  string: string;
  bool: boolean;
  uint32: number;
  /** Revisions, counts, limits and sizes. */
  int64: number;
  /** Raft terms and indexes. */
  uint64: number;
  /** Lease and watch ids. */
  bigInt64: bigint;
  /** Member and cluster ids. */
  bigUint64: bigint;
}

export type ScalarType = keyof Scalars;

export type FieldRow = readonly [number: number, type: string, protoName?: string];

/**
 * Enums by their proto name. Enum fields are plain numbers, because proto3 enums are open: a decoder accepts a value that is
 * not in this table, and the server rejects it.
 */
export const ENUMS = {
  SortOrder: { NONE: 0, ASCEND: 1, DESCEND: 2 },
  SortTarget: { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 },
  CompareResult: { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 },
  CompareTarget: { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 },
  FilterType: { NOPUT: 0, NODELETE: 1 },
  EventType: { PUT: 0, DELETE: 1 },
  AlarmType: { NONE: 0, NOSPACE: 1, CORRUPT: 2 },
  AlarmAction: { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 },
  DowngradeAction: { VALIDATE: 0, ENABLE: 1, CANCEL: 2 },
  PermissionType: { READ: 0, WRITE: 1, READWRITE: 2 },
  ServingStatus: { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 },
} as const satisfies Readonly<Record<string, Readonly<Record<string, number>>>>;

export type EnumName = keyof typeof ENUMS;

export const { SortOrder, SortTarget, CompareResult, CompareTarget, FilterType, EventType } = ENUMS;
export const { AlarmType, AlarmAction, DowngradeAction, PermissionType, ServingStatus } = ENUMS;

export const SCHEMA = {
  // etcdserverpb.KV and mvccpb

  KeyValue: {
    key: [1, 'key'],
    createRevision: [2, 'int64'],
    modRevision: [3, 'int64'],
    version: [4, 'int64'],
    value: [5, 'bytes'],
    lease: [6, 'bigInt64'],
  },
  Event: {
    type: [1, 'EventType'],
    kv: [2, 'KeyValue'],
    prevKv: [3, 'KeyValue'],
  },
  ResponseHeader: {
    clusterId: [1, 'bigUint64'],
    memberId: [2, 'bigUint64'],
    revision: [3, 'int64'],
    raftTerm: [4, 'uint64'],
  },
  RangeRequest: {
    key: [1, 'key'],
    rangeEnd: [2, 'key'],
    limit: [3, 'int64'],
    revision: [4, 'int64'],
    sortOrder: [5, 'SortOrder'],
    sortTarget: [6, 'SortTarget'],
    serializable: [7, 'bool'],
    keysOnly: [8, 'bool'],
    countOnly: [9, 'bool'],
    minModRevision: [10, 'int64'],
    maxModRevision: [11, 'int64'],
    minCreateRevision: [12, 'int64'],
    maxCreateRevision: [13, 'int64'],
  },
  RangeResponse: {
    header: [1, 'ResponseHeader'],
    kvs: [2, 'KeyValue[]'],
    more: [3, 'bool'],
    count: [4, 'int64'],
  },
  RangeStreamResponse: {
    rangeResponse: [1, 'RangeResponse'],
  },
  PutRequest: {
    key: [1, 'key'],
    value: [2, 'bytes'],
    lease: [3, 'bigInt64'],
    prevKv: [4, 'bool'],
    ignoreValue: [5, 'bool'],
    ignoreLease: [6, 'bool'],
  },
  PutResponse: {
    header: [1, 'ResponseHeader'],
    prevKv: [2, 'KeyValue'],
  },
  DeleteRangeRequest: {
    key: [1, 'key'],
    rangeEnd: [2, 'key'],
    prevKv: [3, 'bool'],
  },
  DeleteRangeResponse: {
    header: [1, 'ResponseHeader'],
    deleted: [2, 'int64'],
    prevKvs: [3, 'KeyValue[]'],
  },
  RequestOp: {
    requestRange: [1, 'RangeRequest?'],
    requestPut: [2, 'PutRequest?'],
    requestDeleteRange: [3, 'DeleteRangeRequest?'],
    requestTxn: [4, 'TxnRequest?'],
  },
  ResponseOp: {
    responseRange: [1, 'RangeResponse?'],
    responsePut: [2, 'PutResponse?'],
    responseDeleteRange: [3, 'DeleteRangeResponse?'],
    responseTxn: [4, 'TxnResponse?'],
  },
  Compare: {
    result: [1, 'CompareResult'],
    target: [2, 'CompareTarget'],
    key: [3, 'key'],
    version: [4, 'int64?'],
    createRevision: [5, 'int64?'],
    modRevision: [6, 'int64?'],
    value: [7, 'bytes?'],
    lease: [8, 'bigInt64?'],
    rangeEnd: [64, 'key'],
  },
  TxnRequest: {
    compare: [1, 'Compare[]'],
    success: [2, 'RequestOp[]'],
    failure: [3, 'RequestOp[]'],
  },
  TxnResponse: {
    header: [1, 'ResponseHeader'],
    succeeded: [2, 'bool'],
    responses: [3, 'ResponseOp[]'],
  },
  CompactionRequest: {
    revision: [1, 'int64'],
    physical: [2, 'bool'],
  },
  CompactionResponse: { header: [1, 'ResponseHeader'] },

  // etcdserverpb.Watch

  WatchRequest: {
    createRequest: [1, 'WatchCreateRequest?'],
    cancelRequest: [2, 'WatchCancelRequest?'],
    progressRequest: [3, 'WatchProgressRequest?'],
  },
  WatchCreateRequest: {
    key: [1, 'key'],
    rangeEnd: [2, 'key'],
    startRevision: [3, 'int64'],
    progressNotify: [4, 'bool'],
    filters: [5, 'FilterType[]'],
    prevKv: [6, 'bool'],
    watchId: [7, 'bigInt64'],
    fragment: [8, 'bool'],
  },
  WatchCancelRequest: { watchId: [1, 'bigInt64'] },
  WatchProgressRequest: {},
  WatchResponse: {
    header: [1, 'ResponseHeader'],
    watchId: [2, 'bigInt64'],
    created: [3, 'bool'],
    canceled: [4, 'bool'],
    compactRevision: [5, 'int64'],
    cancelReason: [6, 'string'],
    fragment: [7, 'bool'],
    events: [11, 'Event[]'],
  },

  // etcdserverpb.Lease and leasepb

  LeaseGrantRequest: {
    ttl: [1, 'int64', 'TTL'],
    id: [2, 'bigInt64', 'ID'],
  },
  LeaseGrantResponse: {
    header: [1, 'ResponseHeader'],
    id: [2, 'bigInt64', 'ID'],
    ttl: [3, 'int64', 'TTL'],
    error: [4, 'string'],
  },
  LeaseRevokeRequest: { id: [1, 'bigInt64', 'ID'] },
  LeaseRevokeResponse: { header: [1, 'ResponseHeader'] },
  LeaseKeepAliveRequest: { id: [1, 'bigInt64', 'ID'] },
  LeaseKeepAliveResponse: {
    header: [1, 'ResponseHeader'],
    id: [2, 'bigInt64', 'ID'],
    ttl: [3, 'int64', 'TTL'],
  },
  LeaseTimeToLiveRequest: {
    id: [1, 'bigInt64', 'ID'],
    keys: [2, 'bool'],
  },
  LeaseTimeToLiveResponse: {
    header: [1, 'ResponseHeader'],
    id: [2, 'bigInt64', 'ID'],
    ttl: [3, 'int64', 'TTL'],
    grantedTtl: [4, 'int64', 'grantedTTL'],
    keys: [5, 'key[]'],
  },
  LeaseLeasesRequest: {},
  LeaseLeasesResponse: {
    header: [1, 'ResponseHeader'],
    leases: [2, 'LeaseStatus[]'],
  },
  LeaseStatus: { id: [1, 'bigInt64', 'ID'] },
  LeaseCheckpoint: {
    id: [1, 'bigInt64', 'ID'],
    remainingTtl: [2, 'int64', 'remaining_TTL'],
  },
  LeaseCheckpointRequest: { checkpoints: [1, 'LeaseCheckpoint[]'] },
  LeaseCheckpointResponse: { header: [1, 'ResponseHeader'] },
  /** leasepb.Lease, the form in which the backend stores a lease. */
  Lease: {
    id: [1, 'bigInt64', 'ID'],
    ttl: [2, 'int64', 'TTL'],
    remainingTtl: [3, 'int64', 'RemainingTTL'],
  },

  // etcdserverpb.Cluster and membershippb

  Member: {
    id: [1, 'bigUint64', 'ID'],
    name: [2, 'string'],
    peerUrls: [3, 'string[]', 'peerURLs'],
    clientUrls: [4, 'string[]', 'clientURLs'],
    isLearner: [5, 'bool', 'isLearner'],
  },
  MemberAddRequest: {
    peerUrls: [1, 'string[]', 'peerURLs'],
    isLearner: [2, 'bool', 'isLearner'],
  },
  MemberAddResponse: {
    header: [1, 'ResponseHeader'],
    member: [2, 'Member'],
    members: [3, 'Member[]'],
  },
  MemberRemoveRequest: { id: [1, 'bigUint64', 'ID'] },
  MemberRemoveResponse: {
    header: [1, 'ResponseHeader'],
    members: [2, 'Member[]'],
  },
  MemberUpdateRequest: {
    id: [1, 'bigUint64', 'ID'],
    peerUrls: [2, 'string[]', 'peerURLs'],
  },
  MemberUpdateResponse: {
    header: [1, 'ResponseHeader'],
    members: [2, 'Member[]'],
  },
  MemberListRequest: { linearizable: [1, 'bool'] },
  MemberListResponse: {
    header: [1, 'ResponseHeader'],
    members: [2, 'Member[]'],
  },
  MemberPromoteRequest: { id: [1, 'bigUint64', 'ID'] },
  MemberPromoteResponse: {
    header: [1, 'ResponseHeader'],
    members: [2, 'Member[]'],
  },
  /** membershippb.RaftAttributes. */
  RaftAttributes: {
    peerUrls: [1, 'string[]', 'peer_urls'],
    isLearner: [2, 'bool', 'is_learner'],
  },
  /** membershippb.Attributes. */
  MemberAttributes: {
    name: [1, 'string'],
    clientUrls: [2, 'string[]', 'client_urls'],
  },
  /** membershippb.Member. */
  MembershipMember: {
    id: [1, 'bigUint64', 'ID'],
    raftAttributes: [2, 'RaftAttributes'],
    memberAttributes: [3, 'MemberAttributes'],
  },
  ClusterVersionSetRequest: { ver: [1, 'string'] },
  ClusterMemberAttrSetRequest: {
    memberId: [1, 'bigUint64', 'member_ID'],
    memberAttributes: [2, 'MemberAttributes'],
  },
  DowngradeInfoSetRequest: {
    enabled: [1, 'bool'],
    ver: [2, 'string'],
  },

  // etcdserverpb.Maintenance and grpc.health.v1

  AlarmRequest: {
    action: [1, 'AlarmAction'],
    memberId: [2, 'bigUint64', 'memberID'],
    alarm: [3, 'AlarmType'],
  },
  AlarmMember: {
    memberId: [1, 'bigUint64', 'memberID'],
    alarm: [2, 'AlarmType'],
  },
  AlarmResponse: {
    header: [1, 'ResponseHeader'],
    alarms: [2, 'AlarmMember[]'],
  },
  StatusRequest: {},
  StatusResponse: {
    header: [1, 'ResponseHeader'],
    version: [2, 'string'],
    dbSize: [3, 'int64', 'dbSize'],
    leader: [4, 'bigUint64'],
    raftIndex: [5, 'uint64', 'raftIndex'],
    raftTerm: [6, 'uint64', 'raftTerm'],
    raftAppliedIndex: [7, 'uint64', 'raftAppliedIndex'],
    errors: [8, 'string[]'],
    dbSizeInUse: [9, 'int64', 'dbSizeInUse'],
    isLearner: [10, 'bool', 'isLearner'],
    storageVersion: [11, 'string', 'storageVersion'],
    dbSizeQuota: [12, 'int64', 'dbSizeQuota'],
    downgradeInfo: [13, 'DowngradeInfo', 'downgradeInfo'],
  },
  DowngradeInfo: {
    enabled: [1, 'bool'],
    targetVersion: [2, 'string', 'targetVersion'],
  },
  DefragmentRequest: {},
  DefragmentResponse: { header: [1, 'ResponseHeader'] },
  HashRequest: {},
  HashResponse: {
    header: [1, 'ResponseHeader'],
    hash: [2, 'uint32'],
  },
  HashKVRequest: { revision: [1, 'int64'] },
  HashKVResponse: {
    header: [1, 'ResponseHeader'],
    hash: [2, 'uint32'],
    compactRevision: [3, 'int64'],
    hashRevision: [4, 'int64'],
  },
  SnapshotRequest: {},
  SnapshotResponse: {
    header: [1, 'ResponseHeader'],
    remainingBytes: [2, 'uint64'],
    blob: [3, 'bytes'],
    version: [4, 'string'],
  },
  MoveLeaderRequest: { targetId: [1, 'bigUint64', 'targetID'] },
  MoveLeaderResponse: { header: [1, 'ResponseHeader'] },
  DowngradeRequest: {
    action: [1, 'DowngradeAction'],
    version: [2, 'string'],
  },
  DowngradeResponse: {
    header: [1, 'ResponseHeader'],
    version: [2, 'string'],
  },
  DowngradeVersionTestRequest: { ver: [1, 'string'] },
  HealthCheckRequest: { service: [1, 'string'] },
  HealthCheckResponse: { status: [1, 'ServingStatus'] },

  // etcdserverpb.Auth and authpb

  UserAddOptions: { noPassword: [1, 'bool'] },
  /** authpb.User. The .proto file declares `name` as bytes, but etcd only writes text to it. */
  User: {
    name: [1, 'string'],
    password: [2, 'bytes'],
    roles: [3, 'string[]'],
    options: [4, 'UserAddOptions'],
  },
  Permission: {
    permType: [1, 'PermissionType', 'permType'],
    key: [2, 'key'],
    rangeEnd: [3, 'key'],
  },
  /** authpb.Role. `name` is declared as bytes, like User's. */
  Role: {
    name: [1, 'string'],
    keyPermission: [2, 'Permission[]', 'keyPermission'],
  },
  AuthEnableRequest: {},
  AuthEnableResponse: { header: [1, 'ResponseHeader'] },
  AuthDisableRequest: {},
  AuthDisableResponse: { header: [1, 'ResponseHeader'] },
  AuthStatusRequest: {},
  AuthStatusResponse: {
    header: [1, 'ResponseHeader'],
    enabled: [2, 'bool'],
    authRevision: [3, 'uint64', 'authRevision'],
  },
  AuthenticateRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
  },
  AuthenticateResponse: {
    header: [1, 'ResponseHeader'],
    token: [2, 'string'],
  },
  AuthUserAddRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
    options: [3, 'UserAddOptions'],
    hashedPassword: [4, 'string', 'hashedPassword'],
  },
  AuthUserAddResponse: { header: [1, 'ResponseHeader'] },
  AuthUserGetRequest: { name: [1, 'string'] },
  AuthUserGetResponse: {
    header: [1, 'ResponseHeader'],
    roles: [2, 'string[]'],
  },
  AuthUserListRequest: {},
  AuthUserListResponse: {
    header: [1, 'ResponseHeader'],
    users: [2, 'string[]'],
  },
  AuthUserDeleteRequest: { name: [1, 'string'] },
  AuthUserDeleteResponse: { header: [1, 'ResponseHeader'] },
  AuthUserChangePasswordRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
    hashedPassword: [3, 'string', 'hashedPassword'],
  },
  AuthUserChangePasswordResponse: { header: [1, 'ResponseHeader'] },
  AuthUserGrantRoleRequest: {
    user: [1, 'string'],
    role: [2, 'string'],
  },
  AuthUserGrantRoleResponse: { header: [1, 'ResponseHeader'] },
  AuthUserRevokeRoleRequest: {
    name: [1, 'string'],
    role: [2, 'string'],
  },
  AuthUserRevokeRoleResponse: { header: [1, 'ResponseHeader'] },
  AuthRoleAddRequest: { name: [1, 'string'] },
  AuthRoleAddResponse: { header: [1, 'ResponseHeader'] },
  AuthRoleGetRequest: { role: [1, 'string'] },
  AuthRoleGetResponse: {
    header: [1, 'ResponseHeader'],
    perm: [2, 'Permission[]'],
  },
  AuthRoleListRequest: {},
  AuthRoleListResponse: {
    header: [1, 'ResponseHeader'],
    roles: [2, 'string[]'],
  },
  AuthRoleDeleteRequest: { role: [1, 'string'] },
  AuthRoleDeleteResponse: { header: [1, 'ResponseHeader'] },
  AuthRoleGrantPermissionRequest: {
    name: [1, 'string'],
    perm: [2, 'Permission'],
  },
  AuthRoleGrantPermissionResponse: { header: [1, 'ResponseHeader'] },
  AuthRoleRevokePermissionRequest: {
    role: [1, 'string'],
    key: [2, 'key'],
    rangeEnd: [3, 'key'],
  },
  AuthRoleRevokePermissionResponse: { header: [1, 'ResponseHeader'] },

  // v3lockpb and v3electionpb

  LockRequest: {
    name: [1, 'key'],
    lease: [2, 'bigInt64'],
  },
  LockResponse: {
    header: [1, 'ResponseHeader'],
    key: [2, 'key'],
  },
  UnlockRequest: { key: [1, 'key'] },
  UnlockResponse: { header: [1, 'ResponseHeader'] },
  CampaignRequest: {
    name: [1, 'key'],
    lease: [2, 'bigInt64'],
    value: [3, 'bytes'],
  },
  CampaignResponse: {
    header: [1, 'ResponseHeader'],
    leader: [2, 'LeaderKey'],
  },
  LeaderKey: {
    name: [1, 'key'],
    key: [2, 'key'],
    rev: [3, 'int64'],
    lease: [4, 'bigInt64'],
  },
  LeaderRequest: { name: [1, 'key'] },
  LeaderResponse: {
    header: [1, 'ResponseHeader'],
    kv: [2, 'KeyValue'],
  },
  ProclaimRequest: {
    leader: [1, 'LeaderKey'],
    value: [2, 'bytes'],
  },
  ProclaimResponse: { header: [1, 'ResponseHeader'] },
  ResignRequest: { leader: [1, 'LeaderKey'] },
  ResignResponse: { header: [1, 'ResponseHeader'] },

  // Raft entry payloads

  /**
   * `id` need not be a bigint: only the member that proposed the request looks it up, and members generate IDs below
   * 2^53.
   */
  RequestHeader: {
    id: [1, 'uint64', 'ID'],
    username: [2, 'string'],
    authRevision: [3, 'uint64'],
  },
  InternalAuthenticateRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
    simpleToken: [3, 'string'],
  },
  InternalRaftRequest: {
    id: [1, 'bigUint64', 'ID'],
    v2: [2, 'V2Request'],
    range: [3, 'RangeRequest'],
    put: [4, 'PutRequest'],
    deleteRange: [5, 'DeleteRangeRequest'],
    txn: [6, 'TxnRequest'],
    compaction: [7, 'CompactionRequest'],
    leaseGrant: [8, 'LeaseGrantRequest'],
    leaseRevoke: [9, 'LeaseRevokeRequest'],
    alarm: [10, 'AlarmRequest'],
    leaseCheckpoint: [11, 'LeaseCheckpointRequest'],
    header: [100, 'RequestHeader'],
    authEnable: [1000, 'AuthEnableRequest'],
    authDisable: [1011, 'AuthDisableRequest'],
    authenticate: [1012, 'InternalAuthenticateRequest'],
    authStatus: [1013, 'AuthStatusRequest'],
    authUserAdd: [1100, 'AuthUserAddRequest'],
    authUserDelete: [1101, 'AuthUserDeleteRequest'],
    authUserGet: [1102, 'AuthUserGetRequest'],
    authUserChangePassword: [1103, 'AuthUserChangePasswordRequest'],
    authUserGrantRole: [1104, 'AuthUserGrantRoleRequest'],
    authUserRevokeRole: [1105, 'AuthUserRevokeRoleRequest'],
    authUserList: [1106, 'AuthUserListRequest'],
    authRoleList: [1107, 'AuthRoleListRequest'],
    authRoleAdd: [1200, 'AuthRoleAddRequest'],
    authRoleDelete: [1201, 'AuthRoleDeleteRequest'],
    authRoleGet: [1202, 'AuthRoleGetRequest'],
    authRoleGrantPermission: [1203, 'AuthRoleGrantPermissionRequest'],
    authRoleRevokePermission: [1204, 'AuthRoleRevokePermissionRequest'],
    clusterVersionSet: [1300, 'ClusterVersionSetRequest'],
    clusterMemberAttrSet: [1301, 'ClusterMemberAttrSetRequest'],
    downgradeInfoSet: [1302, 'DowngradeInfoSetRequest'],
    downgradeVersionTest: [9900, 'DowngradeVersionTestRequest'],
  },
  /** etcdserverpb.Request (proto2), a request to the v2 store. etcd 3.4 still logs member attributes in this form. */
  V2Request: {
    id: [1, 'bigUint64', 'ID'],
    method: [2, 'string', 'Method'],
    path: [3, 'string', 'Path'],
    val: [4, 'string', 'Val'],
    dir: [5, 'bool', 'Dir'],
    prevValue: [6, 'string', 'PrevValue'],
    prevIndex: [7, 'uint64', 'PrevIndex'],
    prevExist: [8, 'bool', 'PrevExist'],
    expiration: [9, 'int64', 'Expiration'],
    wait: [10, 'bool', 'Wait'],
    since: [11, 'uint64', 'Since'],
    recursive: [12, 'bool', 'Recursive'],
    sorted: [13, 'bool', 'Sorted'],
    quorum: [14, 'bool', 'Quorum'],
    time: [15, 'int64', 'Time'],
    stream: [16, 'bool', 'Stream'],
    refresh: [17, 'bool', 'Refresh'],
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, FieldRow>>>>;

export type Schema = typeof SCHEMA;
export type MessageName = keyof Schema;

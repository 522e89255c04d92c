/**
 * etcd's v3 API as data: messages (`schema.ts`, `types.ts`), methods (`methods.ts`), errors (`errors.ts`) and the stored form
 * of a key (`key-value.ts`). The codecs are in `wire/messages`; they import `protobuf.ts` directly.
 */
export { API_ERRORS, ApiError, apiError, apiErrorFrom, GrpcCode, type ApiErrorName } from './errors.ts';
export { createRevisionOf, keyOf, valueOf } from './key-value.ts';
export { DEFAULT_MAX_REQUEST_BYTES, MESSAGE_OVERHEAD_BYTES } from './limits.ts';
export { METHODS, type Method, type MethodName, type MethodsThat, type Streaming } from './methods.ts';
export { DecodeError } from './protobuf.ts';
export {
  AlarmAction,
  AlarmType,
  CompareResult,
  CompareTarget,
  DowngradeAction,
  ENUMS,
  EventType,
  FilterType,
  PermissionType,
  SCHEMA,
  ServingStatus,
  SortOrder,
  SortTarget,
  type EnumName,
  type FieldRow,
  type MessageName,
  type Scalars,
  type ScalarType,
  type Schema,
} from './schema.ts';
export type * from './types.ts';

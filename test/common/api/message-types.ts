/** The message types follow from the schema. message-types.long.test.ts compiles this file. */
import { expectTypeOf } from 'vitest';
import type {
  KeyValue,
  MessageInput,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '../../../src/common/api/index.ts';

expectTypeOf<KeyValue>().toEqualTypeOf<{
  key: string;
  createRevision: number;
  modRevision: number;
  version: number;
  value: Uint8Array;
  lease: bigint;
}>();
expectTypeOf<RangeRequest['sortOrder']>().toEqualTypeOf<number>();
expectTypeOf<RangeResponse['kvs']>().toEqualTypeOf<KeyValue[]>();
expectTypeOf<RangeResponse<Uint8Array>['kvs']>().toEqualTypeOf<Uint8Array[]>();
expectTypeOf<TxnResponse<Uint8Array>['responses'][number]['responseRange']>().toEqualTypeOf<
  RangeResponse<Uint8Array> | undefined
>();
expectTypeOf<TxnRequest['compare'][number]['version']>().toEqualTypeOf<number | undefined>();
expectTypeOf<TxnRequest['success'][number]['requestTxn']>().toEqualTypeOf<TxnRequest | undefined>();
expectTypeOf<{ key: string; value: Uint8Array }>().toExtend<MessageInput<'PutRequest'>>();
expectTypeOf<TxnRequest>().toExtend<MessageInput<'TxnRequest'>>();
expectTypeOf<TxnResponse<Uint8Array>>().toExtend<MessageInput<'TxnResponse'>>();
expectTypeOf<{ kay: string }>().not.toExtend<MessageInput<'PutRequest'>>();

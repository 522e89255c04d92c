import {
  type ConfChange,
  type ConfState,
  encodeConfChange,
  encodeMessageParts,
  ENTRY_CONF_CHANGE,
  type Message,
  NOBODY,
  type RestoredState,
} from '../../../src/server/raft/index.ts';

const NO_MEMBERS: ConfState = { voters: [], learners: [] };

/**
 * The initial state of a founding member of a new cluster. The log begins with one committed change per founding
 * member, so that later members learn the membership from the log. Every founding member must get the same changes in
 * the same order, and must write these entries and this hard state to its log before it starts.
 */
export function bootstrapState(changes: readonly ConfChange[]): RestoredState {
  return {
    hardState: { term: 1, vote: NOBODY, commit: changes.length },
    confState: NO_MEMBERS,
    snapshot: { index: 0, term: 0, confState: NO_MEMBERS },
    entries: changes.map((change, i) => ({
      type: ENTRY_CONF_CHANGE,
      term: 1,
      index: i + 1,
      data: encodeConfChange(change),
    })),
    applied: 0,
  };
}

/** The bytes of a message in one piece. This copies the entries once more. */
export function encodeMessage(message: Message): Uint8Array {
  const [head, block] = encodeMessageParts(message);
  if (block === undefined) return head!;
  const bytes = new Uint8Array(head!.length + block.length);
  bytes.set(head!);
  bytes.set(block, head!.length);
  return bytes;
}

/** The initial state of a member that joins a running cluster. It learns the membership from the log or a snapshot. */
export function joiningState(): RestoredState {
  return { ...bootstrapState([]), hardState: { term: 0, vote: NOBODY, commit: 0 } };
}

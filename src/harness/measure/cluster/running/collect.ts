/** Collects one answer from each member behind an address that leads to several. */

/** A random balancer picks the same one of three members this many times in a row with a probability of 1 in 2,000. */
const MAX_ASKS_OF_ONE_MEMBER = 8;
/** A random balancer misses one of five members in this many connections with a probability of 1 in 9,000. */
const MAX_ASKS = 48;
/** Each failure can take a whole timeout. */
const MAX_FAILURES = 3;

interface Search<Answer> {
  /** Each call can reach another member. */
  readonly ask: () => Promise<Answer>;
  readonly idOf: (answer: Answer) => string | undefined;
  /** Whether the members that have answered are all that are needed. */
  readonly isComplete: (answers: ReadonlyMap<string, Answer>) => boolean;
  /** Whether the error is from a connection to a member that is down. That costs no time. */
  readonly isDropped: (error: unknown) => boolean;
}

/** Returns the answers by member ID. Gives up early if the address leads to only one member. */
export async function collectByMember<Answer>(search: Search<Answer>): Promise<Map<string, Answer>> {
  const answers = new Map<string, Answer>();
  let failures = 0;
  for (let asks = 0; asks < (answers.size > 1 ? MAX_ASKS : MAX_ASKS_OF_ONE_MEMBER); asks++) {
    if (failures === MAX_FAILURES || search.isComplete(answers)) break;
    try {
      const answer = await search.ask();
      const id = search.idOf(answer);
      if (id !== undefined) answers.set(id, answer);
    } catch (error) {
      if (!search.isDropped(error)) failures++;
    }
  }
  return answers;
}

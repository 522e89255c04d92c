/**
 * Counts the elections that one member saw. etcd's counter of leader changes also rises when a member finds the same leader again,
 * and the Raft term also rises with a failed vote, so neither is enough alone.
 */
export class ElectionCounter {
  private term: number | undefined;
  private unconfirmed = 0;

  /**
   * Returns the elections since the last call. `leaderChanges` is the increase of etcd's counter, which stands in until a term is
   * known. `term` is undefined if it was not read, or the member has no leader.
   */
  next(leaderChanges: number, term: number | undefined): number {
    const before = this.term;
    this.term = term ?? before;
    if (before === undefined) return leaderChanges;
    this.unconfirmed += leaderChanges;
    if (term === undefined) return 0;
    const elections = Math.min(Math.max(0, term - before), Math.max(1, this.unconfirmed));
    this.unconfirmed = 0;
    return elections;
  }
}

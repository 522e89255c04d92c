/** Removes everything from the output of etcdctl that always differs between two clusters. */
export function mask(text: string): string {
  return (
    text
      // The log of the client. It repeats the error that follows.
      .replace(/^\{"level":"(warn|info)".*\n/gm, '')
      .replace(/\b127\.0\.0\.1:\d+/g, 'ENDPOINT')
      .replace(/took (= )?[\d.µnms]+/g, 'took $1T')
      .replace(/"(cluster_id|member_id|ID|leader|Leader|hash|id)":\d+/g, '"$1":N')
      .replace(/"(ClusterID|MemberID|Leader|ID|Hash)" ?: ?\d+/g, '"$1":N')
      .replace(/"(raft_term|raftIndex|raftTerm|raftAppliedIndex|dbSize|dbSizeInUse)":\d+/g, '"$1":N')
      .replace(/"(RaftTerm|RaftIndex|RaftAppliedIndex|DBSize|DBSizeInUse|DBSizeQuota|Revision)" ?: ?\d+/g, '"$1":N')
      .replace(/"version":"[\d.]+"/g, '"version":"V"')
      .replace(/"Version" ?: ?"[\d.]+"/g, '"Version":"V"')
      // Hashes and decimal IDs first, because those of up to 16 digits look like hexadecimal IDs.
      .replace(/\bmemberID:\d+/g, 'memberID:N')
      .replace(/^((?:\| *)?ENDPOINT(?:,| *\|) *)\d{1,10}(?= *(?:[,|]|$))/gm, '$1N')
      // IDs have no leading zeros, so some are shorter.
      .replace(/ *\b[0-9a-f]{9,16}\b/g, (id) => (id.startsWith(' ') ? ' ID' : 'ID'))
      .replace(/\bone(-too)?\b/g, 'NAME')
      // The members are in the order of their IDs.
      .replace(/^ETCD_INITIAL_CLUSTER=.*$/gm, 'ETCD_INITIAL_CLUSTER=C')
      .replace(/"(totalKey|totalSize)":\d+/g, '"$1":N')
      .replace(/remaining\(\d+s\)/g, 'remaining(R)')
      .replace(/"ttl":\d+/g, '"ttl":T')
      .replace(/^(ENDPOINT, ).*$/gm, (line) => line.replace(/\b\d[\d.]*( [kMG]?B)?\b/g, 'N'))
      .replace(/^[|+].*$/gm, (line) =>
        line
          .replace(/\b\d[\d.]*( [kMG]?B)?\b/g, 'N')
          .replace(/ +/g, ' ')
          .replace(/-+/g, '-'),
      )
  );
}

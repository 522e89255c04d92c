/** Builds of etcd that each take back an optimization which only a production disk or network makes visible. */
export const REGRESSED_VERSION = '3.6.18';

const LEADER_SEND = 'r.transport.Send(r.processMessages(rd.Messages))';

/** Each edit replaces the one occurrence of a text in a file of the module go.etcd.io/etcd/server/v3. */
export const REGRESSED = new Map([
  // The leader sends its entries only after its own fsync.
  [
    'late-send',
    {
      file: 'etcdserver/raft.go',
      edits: [
        [LEADER_SEND, ''],
        ["// leader already processed 'MsgSnap' and signaled", LEADER_SEND],
      ],
    },
  ],
  // The leader waits for a follower's response before it sends more entries.
  ['no-pipelining', { file: 'etcdserver/raft.go', edits: [['maxInflightMsgs = 4096 / 8', 'maxInflightMsgs = 1']] }],
  // A follower asks the leader twice before it serves a linearizable read.
  [
    'second-read-index',
    {
      file: 'etcdserver/v3_server.go',
      edits: [
        [
          'confirmedIndex, err := s.requestCurrentIndex(',
          'if !s.isLeader() { s.requestCurrentIndex(leaderChangedNotifier) }\nconfirmedIndex, err := s.requestCurrentIndex(',
        ],
      ],
    },
  ],
]);

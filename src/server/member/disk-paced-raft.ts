/**
 * A Raft node that blocks on the disk as etcd does. In etcd, one goroutine ticks, saves and sends. During a save it
 * neither ticks nor sends, so a leader is deposed if its disk stalls for an election timeout. The bundled server
 * normally sends heartbeats during a save. With a disk model it must behave like etcd, because the run should show how
 * that disk affects etcd, and leader loss is the worst effect.
 *
 * As in etcd, incoming messages are processed during a save, a leader's messages are sent before the corresponding
 * save, and snapshots are written outside the loop. One difference remains: follower responses that do not depend on
 * persisted state are sent before their own Ready is saved. This does not matter, because the leader checks for
 * responses only once per election timeout.
 *
 * Source: etcd server/etcdserver/raft.go, raftNode.start: one goroutine, a ticker that buffers one tick, and a
 * synchronous wal.Save.
 */
import { RaftNode } from '../raft/index.ts';
import type { LogWriter } from './parts.ts';

export class DiskPacedRaft extends RaftNode {
  private isSaving = false;
  private isTickDue = false;

  override tick(): void {
    if (this.isSaving) this.isTickDue = true;
    else super.tick();
  }

  override hasReady(): boolean {
    return !this.isSaving && super.hasReady();
  }

  /** Wraps `log` so that raft pauses during each save. The member must write through the wrapper. */
  pacedBy(log: LogWriter): LogWriter {
    return {
      ...log,
      save: (write, done) => {
        this.isSaving = true;
        log.save(write, () => {
          this.isSaving = false;
          if (this.isTickDue) {
            this.isTickDue = false;
            super.tick();
          }
          done();
        });
      },
    };
  }
}

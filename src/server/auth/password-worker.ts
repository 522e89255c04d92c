/** The thread that computes bcrypt hashes, one after the other. */
import { parentPort } from 'node:worker_threads';
import { compareSync, genSaltSync, hashSync } from 'bcryptjs';

/** A bcrypt job: either verify the password against `hash`, or hash it with the cost factor `cost`. */
export type PasswordJob =
  { readonly password: string; readonly hash: string } | { readonly password: string; readonly cost: number };

export type PasswordAnswer = string | boolean;

const port = parentPort!;
port.on('message', (job: PasswordJob) => port.postMessage(answerTo(job)));

function answerTo(job: PasswordJob): PasswordAnswer {
  if ('cost' in job) return hashSync(job.password, genSaltSync(job.cost));
  return compareSync(job.password, job.hash);
}

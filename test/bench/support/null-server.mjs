/** A server that only answers Puts. The rate that a generator reaches against it is the generator's own limit. */
import process from 'node:process';
import { METHODS } from '../../../dist/common/api/index.js';
import { realClock } from '../../../dist/common/platform/clock.js';
import { GrpcServer, tcpNetwork } from '../../../dist/common/wire/index.js';
import { codecs } from '../../../dist/common/wire/messages/index.js';

const server = new GrpcServer({ clock: realClock() });
let revision = 1;
server.unary(METHODS.put.path, (call) => call.respond(codecs.PutResponse.encode({ header: { revision: ++revision } })));

const listener = tcpNetwork().listen(
  { host: '127.0.0.1', port: 0 },
  (duplex, remoteAddress) => server.serve(duplex, { remoteAddress, encrypted: false }),
  (bound) => {
    if (bound instanceof Error) throw bound;
    process.send(bound.port);
  },
);
process.on('disconnect', () => {
  listener.close();
  server.close();
});
process.on('SIGINT', () => {});
process.on('SIGTERM', () => {});

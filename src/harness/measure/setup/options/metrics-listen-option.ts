/** The option that serves live metrics. */
import { UsageError } from '../../../../common/base/errors.ts';
import { option, type ValueKind } from './options.ts';

export interface ListenAddress {
  /** The host as the user wrote it, including the brackets of an IPv6 address. */
  readonly host: string;
  readonly port: number;
}

const listenAddress: ValueKind<ListenAddress> = {
  placeholder: 'HOST:PORT',
  parse: (value, flag) => {
    const [, host, port] = /^(\[[\da-f:.]+\]|[\w.-]+):(\d{1,5})$/i.exec(value.trim()) ?? [];
    if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
    throw new UsageError(
      `${flag}: '${value}' is not HOST:PORT: use 127.0.0.1:9464, or 0.0.0.0:9464 for all interfaces`,
    );
  },
};

export const METRICS_LISTEN_OPTION = option(
  '--metrics-listen',
  listenAddress,
  'Serve live Prometheus metrics on this address, such as 127.0.0.1:9464',
);

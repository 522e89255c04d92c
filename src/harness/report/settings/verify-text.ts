/** The command that tries a result's recommended timeouts. */
import { shellWord, withOptions } from '../../../common/base/shell.ts';
import type { ReportOptions } from '../options.ts';

const STORES_NOTHING = /^etcdmark (diagnose|probe|fleet)\b/;

/** A second run would refuse to replace the files of the first. */
const ONLY_JSON = {
  '--report': false,
  '--junit': false,
  '--markdown': false,
  '--save-model': false,
  '--force': false,
  '--details': false,
  '--json': true,
};

/** A result that is not stored is first produced again by `command`. Without either, there is no such command. */
export function verifyText({ resultPath, peerRttMs }: ReportOptions, command = ''): string | undefined {
  const [, name] = STORES_NOTHING.exec(command) ?? [];
  if (resultPath === undefined && name === undefined) return undefined;
  const path = shellWord(resultPath?.replace(/^-/, './-') ?? `etcdmark-${name}.json`);
  const advise = withOptions(`etcdmark advise ${path} --verify`, { '--peer-rtt-ms': peerRttMs?.toString() ?? false });
  // Not &&, because a result that fails has a nonzero exit code.
  const line = resultPath === undefined ? `${withOptions(command, ONLY_JSON)} > ${path}; ${advise}` : advise;
  return `To try these timeouts on local members: ${line}`;
}

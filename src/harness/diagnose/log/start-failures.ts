/** Classifies why a member fails to start. Source: the errors of etcd 3.4 to 3.7 and k3s, and systemd.exec(5). */
import type { StartFailure } from '../../results/diagnosis/events.ts';

/** The first match wins. Damaged files and a full disk are separate causes. */
const ERRORS: Readonly<Record<StartFailure, RegExp>> = {
  removed: /has been (?:permanently )?removed from the cluster|data-dir used by this member must be removed/,
  unit: /Failed at step |status=2\d\d\/[A-Z]|Failed to load environment files/,
  settings:
    /verify(?:ing)? flags|^flag (?:provided but not defined|needs an argument)|^invalid (?:boolean )?value .{1,300} for (?:flag )?-|conflicting environment variable|couldn't find local name|--initial-(?:cluster|advertise-peer-urls) (?:has|must)|to match --initial-cluster|has duplicate url|error setting up initial cluster|on unsupported architecture without/,
  'no-data': /has already been bootstrapped/,
  'member-list': /error validating peerURLs|member count is unequal|duplicate node name found/,
  join: /cannot fetch cluster info|(?:failed to|could not) get cluster response|etcd (?:cluster )?join failed/i,
  version:
    /cannot be downgraded|invalid downgrade|incompatible with current running cluster|version .{1,20} is not supported/,
  'in-use': /bind: address already in use|file already locked/,
  address: /bind: cannot assign requested address/,
  certificate:
    /(?:^|: )open \S{1,300}\.(?:crt|key|pem): |^(?:[\w ]{1,60}: )?tls: (?:failed to (?:find|parse)|private key|found a)|KeyFile and CertFile|TLS key\/cert/,
  access:
    /cannot (?:access|write to) \w+ directory|error listing data dir|(?:^|: )(?:open|mkdir) \S{1,300}: permission denied/,
};

export function classifyStartFailure(error: string): StartFailure | undefined {
  return (Object.keys(ERRORS) as StartFailure[]).find((refusal) => ERRORS[refusal].test(error));
}

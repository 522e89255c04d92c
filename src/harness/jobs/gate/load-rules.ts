/** Reads the files for a gate's --rules and --accepted. */
import { INPUT_LIMITS } from '../../../common/base/input-limits.ts';
import { parseYaml } from '../../../common/platform/user-yaml.ts';
import { readUserText } from '../../../common/platform/user-file.ts';
import { withLines } from '../../../common/platform/yaml-lines.ts';
import type { GateOptions } from './measure/measure.ts';
import {
  acceptDifferences,
  acceptRegressions,
  assertRulesApply,
  parseRules,
  type AcceptedRules,
} from './measure/rules-file.ts';
import type { GatePlan } from './measure/scenarios.ts';
import { defaultRules } from './rules/metrics.ts';
import { upgradeRules } from './rules/upgrade.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import type { SideComparison } from './sides.ts';

interface RuleArguments {
  readonly rules: string | undefined;
  readonly accepted: string | undefined;
  readonly profile: readonly string[];
}

interface LoadedRules extends Pick<GateOptions, 'rulesFor'> {
  readonly notes: readonly string[];
  /** Marks the differences that are accepted. */
  readonly accept: (comparison: SideComparison) => SideComparison;
}

export function loadRules(
  args: RuleArguments,
  plan: GatePlan,
  isUpgrade: boolean,
  { clock }: TaskContext,
): LoadedRules {
  const rules = isUpgrade ? undefined : yamlReader(args.rules, '--rules');
  const accepted = yamlReader(args.accepted, '--accepted');
  const profiles = args.profile.length === 0 ? [] : plan.scenarios.map(({ profile }) => profile);
  rules?.((data, file) => assertRulesApply(data, file, profiles));
  const today = new Date(clock.wallMs()).toISOString().slice(0, 10);
  const hasBackup = plan.backup !== undefined;
  const of = (metrics: readonly string[]): AcceptedRules => {
    const builtIn = isUpgrade ? upgradeRules(metrics) : defaultRules(metrics, hasBackup);
    const own = rules?.((data, file) => parseRules(data, file, metrics, hasBackup)) ?? builtIn;
    return accepted?.((data, file) => acceptRegressions(own, data, file, today)) ?? { rules: own, notes: [] };
  };
  const accept: LoadedRules['accept'] = (comparison) => {
    const { differences, notes } = comparison;
    const marked = differences && accepted?.((data, file) => acceptDifferences(differences, data, file, today));
    return { ...comparison, ...marked, notes: [...notes, ...(marked?.notes ?? [])] };
  };
  return { rulesFor: (metrics) => of(metrics).rules, notes: of([]).notes, accept };
}

/** Passes a file's parsed data to `read`, and adds line numbers to any validation error. */
type YamlReader = <T>(read: (data: unknown, file: string) => T) => T;

function yamlReader(file: string | undefined, flag: string): YamlReader | undefined {
  if (file === undefined) return undefined;
  const written = readUserText(file, flag, INPUT_LIMITS.yamlFile);
  const data = parseYaml(written, file);
  return (read) => withLines(file, written, () => read(data, file));
}

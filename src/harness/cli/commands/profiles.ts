/** `etcdmark profiles`: lists the workload profiles, shows one, or checks a file. */
import { UsageError } from '../../../common/base/errors.ts';
import { EXIT } from '../../../common/platform/process.ts';
import type { ResultOf } from '../../results/result.ts';
import {
  gateProfileNames,
  loadProfile,
  loadWhenSet,
  listProfileErrors,
  profileNames,
  profileText,
} from '../../measure/runner/index.ts';
import { formatChoices } from '../../measure/setup/options/options.ts';
import {
  dryRun,
  measuredMs,
  type Profile,
  profileJsonSchema,
  idleSourcesWarning,
  profileWarnings,
} from '../../workload/index.ts';
import { defineCommand, jsonText } from '../command.ts';
import { print } from '../print.ts';
import { PROFILES_USAGE } from '../usage/profiles.ts';

export const profilesCommand = defineCommand({
  ...PROFILES_USAGE,
  run: async ({ action, name, json }, context) => {
    const { stdout, stderr } = context;
    if (action === 'list') await print(listShippedProfiles(), { json }, context);
    else if (action === 'schema') stdout.write(jsonText(profileJsonSchema()));
    else if (name === undefined) throw new UsageError(`profiles ${action} requires a profile name or file`);
    else if (action === 'show') {
      const profile = loadProfile(name);
      stdout.write(json ? jsonText(profile) : profileText(name));
    } else {
      const check = checkProfile(name);
      if (check.valid || json) await print(check, { json }, context);
      else for (const { line, text } of check.mistakes) stderr.write(`etcdmark: ${name}:${line}: ${text}\n`);
      if (!check.valid) return EXIT.usageError;
    }
    return EXIT.done;
  },
});

function checkProfile(name: string): ResultOf<'profile-check'> {
  const about = { schemaVersion: 1, kind: 'profile-check', file: name } as const;
  const mistakes = listProfileErrors(name);
  if (mistakes.length > 0) return { ...about, valid: false, mistakes };
  const profile = loadProfile(name);
  const classes = checkThresholdClasses(profile, name);
  const whenSet = profile.parameters === undefined ? [] : [loadWhenSet(name)];
  for (const variant of whenSet) checkThresholdClasses(variant, name);
  const texts = [profile, ...whenSet].flatMap((variant) =>
    profileWarnings({ profile: variant }).map(({ text }) => text),
  );
  const warnings = [idleSourcesWarning({ profile, seed: 1 }) ?? [], ...new Set(texts)].flat();
  return { ...about, valid: true, name: profile.name, classes, ...(warnings.length > 0 && { warnings }) };
}

/** Returns the profile's request classes. Throws UsageError if a threshold refers to an unknown class. */
function checkThresholdClasses(profile: Profile, name: string): string[] {
  const { classes } = dryRun({ profile, seed: 1 });
  for (const { metric } of profile.thresholds) {
    const named = /^operations\.(.+?)\.(?:errorsByCode\.|responseMs\.|serviceMs\.)?\w+(?:\.\d+)?$/.exec(metric)?.[1];
    if (named === undefined || classes.includes(named)) continue;
    throw new UsageError(`${name}: ${metric}: unknown request class '${named}'; use ${formatChoices(classes)}`);
  }
  return classes;
}

function listShippedProfiles(): ResultOf<'profiles'> {
  const profiles = [...profileNames(), ...gateProfileNames()].map((name) => {
    const profile = loadProfile(name);
    return { name, durationS: measuredMs(profile) / 1_000, description: profile.description };
  });
  return { schemaVersion: 1, kind: 'profiles', profiles };
}

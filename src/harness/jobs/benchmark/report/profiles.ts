/** Describes the output of `etcdmark profiles`: the list, a single profile, and a validation result. */
import { pluralize, formatSeconds } from '../../../base/format/figures.ts';
import { answer, type Blocks, reportOnly, terminalOnly, line, list, paste, table } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { joined } from '../../../report/parts/phrases.ts';

export function describeProfiles({ profiles }: ResultOf<'profiles'>): Blocks {
  const width = Math.max(...profiles.map(({ name }) => name.length));
  const rows = profiles.map(({ name, durationS, description }) => [name, formatSeconds(durationS), description]);
  return [
    // Scripts parse the profile names from the start of these lines.
    terminalOnly(profiles.map(({ name, description }) => line(`${name.padEnd(width)}  ${description}`))),
    reportOnly(answer({ subject: 'Profiles', text: pluralize(profiles.length, 'workload profile') })),
    reportOnly(table({ columns: ['Profile', 'Duration', 'Description'], words: true, rows })),
  ];
}

export function describeProfileCheck(check: ResultOf<'profile-check'>): Blocks {
  const text = joined([check.file, check.valid ? `valid, profile ${check.name}` : 'not a valid profile'], ': ');
  return [
    terminalOnly(line(text)),
    reportOnly(answer({ subject: 'Profile validation', verdict: check.valid ? 'pass' : 'fail', text })),
    check.valid
      ? [
          line(`Request classes for thresholds: ${check.classes.join(', ')}`),
          list((check.warnings ?? []).map((text) => ({ mark: 'warning', text }))),
        ]
      : list(check.mistakes.map((mistake) => ({ mark: 'fail', text: `Line ${mistake.line}: ${mistake.text}` }))),
  ];
}

export function describeProfile(profile: ResultOf<'profile'>): Blocks {
  const rows = Object.entries(profile.parameters ?? {}).map(([name, one]) => [
    name,
    String(one.default ?? 'none'),
    one.description,
  ]);
  return [
    answer({ subject: 'Profile', text: profile.name, about: profile.description }),
    table({ columns: ['Parameter', 'Default', 'Description'], words: true, rows }),
    paste(JSON.stringify({ ...profile, kind: undefined }, null, 2), 'json'),
  ];
}

/** Converts between Go's pprof format and call stacks. Source: profile.proto in google/pprof. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { Profile, StringTable } from 'pprof-format';
import { errorCode, OperationError } from '../../../../common/base/errors.ts';
import { INPUT_LIMITS, limitText } from '../../../../common/base/input-limits.ts';
import type { Stack } from '../rules/growth.ts';

const PROFILER_FUNCTION = /^(runtime|net\/http)\/pprof\./;

/**
 * Decodes a profile into stacks, excluding the profiler's own work. `measured` names the sample type to use as the cost, in the
 * file's unit. `counted` names the sample type that holds the sample count.
 */
export function decodeStacks(file: Uint8Array, measured: string, counted = measured): Stack[] {
  const { stringTable, sampleType, sample, location, function: all } = decode(file);
  const lookUpString = (index: number | bigint): string => stringTable.strings[Number(index)] ?? '';
  const names = new Map(all.map(({ id, name }) => [id, lookUpString(name)]));
  // A location has one line per inlined function, innermost first.
  const inlined = new Map(location.map(({ id, line }) => [id, line.map((frame) => names.get(frame.functionId) ?? '')]));
  const [costAt, samplesAt] = [measured, counted].map((name) =>
    sampleType.findIndex(({ type }) => lookUpString(type) === name),
  );
  if (costAt === -1 || samplesAt === -1) throw notAProfile(`the /debug/pprof response has no "${measured}" samples`);
  let frames = 0;
  const functionsAt = (id: number | bigint): string[] => {
    const found = inlined.get(id);
    if (found === undefined) throw notAProfile('the /debug/pprof response is truncated');
    // Limit the total frame count, because a small file can reference one long location many times.
    if ((frames += found.length) > INPUT_LIMITS.goProfile.max) throw tooLarge();
    return found;
  };
  return sample
    .map(({ locationId, value }) => ({
      functions: locationId.flatMap(functionsAt).reverse(),
      cost: Number(value[costAt!] ?? 0),
      samples: Number(value[samplesAt!] ?? 0),
    }))
    .filter(({ cost, functions }) => cost > 0 && !functions.some((name) => PROFILER_FUNCTION.test(name)));
}

function decode(file: Uint8Array): Profile {
  try {
    return Profile.decode(gunzipSync(file, { maxOutputLength: INPUT_LIMITS.goProfile.max }));
  } catch (error) {
    throw errorCode(error) === 'ERR_BUFFER_TOO_LARGE'
      ? tooLarge()
      : notAProfile('the /debug/pprof response is not a Go profile');
  }
}

function notAProfile(problem: string): OperationError {
  return new OperationError(`${problem}: connect to the member directly, not through a proxy`);
}

function tooLarge(): OperationError {
  const limit = limitText(INPUT_LIMITS.goProfile);
  return new OperationError(`the /debug/pprof response exceeds the limit of ${limit}: open it with go tool pprof`);
}

/** Encodes stacks with costs in nanoseconds as a file for `go tool pprof`. */
export function encodeProfile(stacks: readonly Stack[], measured: string): Uint8Array {
  const stringTable = new StringTable();
  const ids = new Map([...new Set(stacks.flatMap(({ functions }) => functions))].map((name, i) => [name, i + 1]));
  const profile = new Profile({
    stringTable,
    sampleType: [{ type: stringTable.dedup(measured), unit: stringTable.dedup('nanoseconds') }],
    function: [...ids].map(([name, id]) => ({ id, name: stringTable.dedup(name) })),
    location: [...ids.values()].map((id) => ({ id, line: [{ functionId: id }] })),
    sample: stacks.map(({ functions, cost }) => ({
      locationId: functions.map((name) => ids.get(name)!).reverse(),
      value: [Math.round(cost)],
    })),
  });
  return gzipSync(profile.encode());
}

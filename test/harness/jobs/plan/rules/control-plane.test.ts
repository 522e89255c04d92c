import { expect, it } from 'vitest';
import { MIB } from '../../../../../src/common/base/byte-units.ts';
import { APISERVER_SHARE, controlPlaneBytes } from '../../../../../src/harness/jobs/plan/rules/control-plane.ts';

// Peaks from docs/internals/validation.md. The last two sizes are not part of the fit.
it.each([
  [600, 648, 421],
  [2400, 1122, 759],
  [6000, 2069, 1417],
  [9000, 2491, 1666],
  [12_000, 3743, 2573],
])('estimates the memory of a real control plane with %i pods within a fifth', (pods, totalMiB, apiserverMiB) => {
  const estimatedMiB = controlPlaneBytes(pods) / MIB;
  expect(Math.abs(estimatedMiB / totalMiB - 1)).toBeLessThan(0.2);
  expect(Math.abs((APISERVER_SHARE * estimatedMiB) / apiserverMiB - 1)).toBeLessThan(0.2);
});

import type { ProgressReporter } from '../../src/harness/base/progress/progress.ts';

const ignore = (): void => undefined;

export const noProgress: ProgressReporter = { plan: ignore, begin: ignore, update: ignore, note: ignore };

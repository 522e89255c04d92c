/** The defaults of a plan that its options name. */

export const DEFAULT_HORIZON = { months: 24, growthPerMonth: 0.02 };

/** Assumed: a typical CI job that builds and tests. A plan tries it beside a profile's default. */
export const LONG_JOB_S = 360;

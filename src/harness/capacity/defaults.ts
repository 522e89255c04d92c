/** The defaults of a plan that its options name. */

export const DEFAULT_HORIZON = { months: 24, growthPerMonth: 0.02 };

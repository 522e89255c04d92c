/** The shipped profiles that are defaults. */

/** The profile used for a cluster when only its size is known. */
export const STEADY_PROFILE = 'steady-state';

export const DEFAULT_PROFILE = 'ci-200-jobs';

/** The options that describe the host of a plan. */

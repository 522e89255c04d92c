// .ci/run checks only the types of the source. `npm run lint` and .ci/release also apply the type-aware rules to the tests.
import tseslint from 'typescript-eslint';
import config from '../eslint.config.js';

export default [
  ...config,
  {
    files: ['test/**/*.ts'],
    ...tseslint.configs.disableTypeChecked,
    linterOptions: { reportUnusedDisableDirectives: 'off' },
  },
];

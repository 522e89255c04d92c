import { readFileSync } from 'node:fs';
import js from '@eslint/js';
import prettier from 'eslint-config-prettier';
import tseslint from 'typescript-eslint';

// The folders that the compiler checks without Node's types.
const pure = JSON.parse(readFileSync(new URL('./src/tsconfig.pure.json', import.meta.url), 'utf8')).include;
const pureGlobals = ['Date', 'Promise', 'setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'process'];

export default tseslint.config(
  { ignores: ['dist/', 'node_modules/', 'reports/*', '!reports/templates/'] },
  js.configs.recommended,
  tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        projectService: { allowDefaultProject: ['vitest.config.ts'] },
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      eqeqeq: ['error', 'always'],
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
      '@typescript-eslint/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    },
  },
  {
    files: pure.map((pattern) => pattern.replace('./', 'src/')),
    rules: {
      'no-restricted-globals': ['error', ...pureGlobals.map((name) => ({ name, message: 'this folder is pure' }))],
      'no-restricted-properties': ['error', { object: 'Math', property: 'random', message: 'randomness is handed in' }],
      'no-restricted-imports': ['error', { patterns: [{ group: ['node:*'], message: 'this folder is pure' }] }],
      'no-restricted-syntax': [
        'error',
        { selector: ':function[async=true]', message: 'this folder is pure' },
        { selector: 'AwaitExpression', message: 'this folder is pure' },
      ],
    },
  },
  {
    files: ['src/harness/**/*.messages.ts'],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: String.raw`^(?!.*/(base|common|results|workload)/)(?!.*\.messages\.ts$)`,
              // Only types and constants. The table CHECKS holds rules.
              allowTypeImports: true,
              importNamePattern: '^[a-z]|^CHECKS$',
              message: 'a message calls no rule: put the figure into the record, or pass it from a .result.ts file',
            },
          ],
        },
      ],
    },
  },
  {
    files: ['**/*.js', '**/*.mjs', '**/*.cjs'],
    ...tseslint.configs.disableTypeChecked,
    languageOptions: {
      parserOptions: { projectService: false, project: false, program: null },
      globals: Object.fromEntries(
        [
          ...['AbortController', 'Buffer', 'clearInterval', 'clearTimeout', 'console', 'performance', 'process'],
          ...['setImmediate', 'setInterval', 'setTimeout', 'URL', 'module'],
        ].map((name) => [name, 'readonly']),
      ),
    },
  },
  {
    files: ['reports/templates/*.js'],
    languageOptions: { globals: { document: 'readonly', window: 'readonly' } },
    rules: {
      'no-restricted-properties': [
        'error',
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map((property) => ({
          property,
          message: 'labels are untrusted: use textContent',
        })),
      ],
    },
  },
  {
    files: ['test/**/*.ts'],
    rules: {
      // Test doubles implement async interfaces without awaiting.
      '@typescript-eslint/require-await': 'off',
      // Tests need no type annotations.
      ...Object.fromEntries(
        ['argument', 'assignment', 'call', 'member-access', 'return'].map((use) => [
          `@typescript-eslint/no-unsafe-${use}`,
          'off',
        ]),
      ),
    },
  },
  prettier,
);

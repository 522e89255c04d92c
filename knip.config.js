import { ENTRIES } from './deploy/build/entries.mjs';

const programs = ['main', 'harness/index', 'standalone/{main,thread,lmdb-addon}'];

export default {
  entry: [...programs, ...ENTRIES].map((entry) => `src/${entry}.ts!`),
  project: ['src/**/*.ts!'],
  include: ['files', 'exports'],
  ignoreExportsUsedInFile: true,
};

/** The name of each recipe, and the options that it supports. */
import type { Recipe } from './recipe.ts';

export type RecipeEntry = Pick<Recipe, 'name' | 'options' | 'fioFlags'>;

export const RECIPE_CATALOG = {
  member: { name: 'member', options: ['profile', 'plan', 'ratePerS', 'recordSizes', 'enduranceBytes'] },
  wal: { name: 'wal', options: ['ratePerS', 'recordSizes'] },
  fio2300: { name: 'fio-2300', options: ['ratePerS'], fioFlags: ['--bs=2300', '--size=22m'] },
  fio8000: {
    name: 'fio-8000',
    options: ['ratePerS'],
    fioFlags: ['--bs=8000', '--size=100m', '--runtime=60', '--time_based'],
  },
  backend: { name: 'backend', options: [] },
  together: { name: 'together', options: ['ratePerS', 'recordSizes', 'neighbours'] },
  ladder: { name: 'ladder', options: ['recordSizes'] },
  sustained: { name: 'sustained', options: ['ratePerS', 'recordSizes', 'projectedRatePerS'] },
} satisfies Record<string, RecipeEntry>;

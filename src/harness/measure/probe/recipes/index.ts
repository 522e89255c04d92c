import { backend } from './backend.ts';
import { fio2300, fio8000 } from './fio.ts';
import { ladder } from './ladder.ts';
import { member } from './member.ts';
import type { Recipe } from './recipe.ts';
import { sustained } from './sustained.ts';
import { together } from './together.ts';
import { wal } from './wal.ts';

export const RECIPES: readonly Recipe[] = [member, wal, fio2300, fio8000, backend, together, ladder, sustained];

/** Returns undefined for other names, such as `fio` for imported results. */
export function findRecipe(name: string): Recipe | undefined {
  return RECIPES.find((recipe) => recipe.name === name);
}

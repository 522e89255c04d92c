/** The cost of what a plan orders. */
import type * as z from 'zod';
import { listOf, number, object, text } from './run/fields.ts';

const CostItemSchema = object({
  kind: text.describe('host or volume.'),
  name: text.describe('The instance type or the volume type, with what is ordered of it.'),
  quantity: number,
  unitPricePerMonth: number.nullable().describe('Rounded to two decimals. Null if unknown.'),
  pricePerMonth: number.nullable().describe('The quantity times the unit price.'),
});
export type CostItem = z.infer<typeof CostItemSchema>;

export const CostSchema = object({
  items: listOf(CostItemSchema, 1),
  totalPerMonth: number.nullable().describe('The price in the headline. Null if that of any item is unknown.'),
});
export type Cost = z.infer<typeof CostSchema>;

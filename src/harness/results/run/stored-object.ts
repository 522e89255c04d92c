import * as z from 'zod';

/**
 * An object in a stored result. Fields that a later version has added are accepted and kept. The type does not show them, so a
 * misspelt field still does not compile.
 */
export function storedObject<Shape extends z.ZodRawShape>(shape: Shape): z.ZodObject<Shape> {
  return z.looseObject(shape);
}

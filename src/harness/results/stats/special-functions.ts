/** Two functions from stdlib. The build bundles them into this file's output, because they would add over 200 packages to an install. */
export { default as betainc } from '@stdlib/math-base-special-betainc';
export { default as normalCdf } from '@stdlib/stats-base-dists-normal-cdf';

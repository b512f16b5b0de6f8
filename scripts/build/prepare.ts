/**
 * Builds the package when npm packs this repository, as it does for an installation from its git URL.
 *
 * `npm ci` runs this script too, but needs no package. Only when npm packs, it sets `npm_package_resolved`.
 */
if (process.env['npm_package_resolved'] !== undefined) await import('./build.ts')

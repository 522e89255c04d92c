/**
 * The command that saves a Talos support bundle. Talos 1.14 encrypts the bundle for its vendor by default, and earlier
 * clients lack the flag that prevents this. Source: talosctl 1.13 and 1.14, cmd/talos/support.go.
 */
export const TALOS_SUPPORT = 'talosctl support -O support.zip --no-encryption (omit --no-encryption before Talos 1.14)';

/** The names of the runbooks, and which of them `--run` can execute. */

interface RunbookKind {
  readonly summary: string;
  readonly canRun: boolean;
}

export const RUNBOOKS: Readonly<Record<string, RunbookKind>> = {
  'recover-space': { summary: 'Free database space and clear a NOSPACE alarm', canRun: true },
  defragment: { summary: 'Reclaim unused space in the database file', canRun: true },
  'replace-member': { summary: 'Replace a failed member', canRun: true },
  grow: { summary: 'Add members, for example grow 3-to-5', canRun: true },
  'lost-quorum': { summary: 'Recover from a single member after quorum loss', canRun: false },
  restore: { summary: 'Restore all members from a backup', canRun: false },
  'renew-certificates': { summary: 'Renew the certificates of all members', canRun: false },
  upgrade: { summary: 'Upgrade all members, one at a time', canRun: false },
};

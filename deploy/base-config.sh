#!/bin/sh
# Prints a file as it was before the change under test, for the GitHub action and the GitLab component.
# Usage: base-config.sh FILE [BASE [NOTE]], where BASE is a branch or tag of origin, or a full commit SHA.
# A description of the baseline goes to stderr, and to the Markdown file NOTE. Errors exit with 2.
exec node "$(dirname -- "$0")/base-config.mjs" "$@"

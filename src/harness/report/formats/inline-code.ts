/** Finds the commands and flags in a sentence. Messages are plain text, and stored ones cannot be marked up afterward. */

const COMMANDS =
  'advise|alerts|assess|backup|cluster|compare|completion|diagnose|disks|fleet(?: probe)?|gate|learn|plan|probe|profiles(?: show| check)?|report|runbook|run|serve';
const TOOLS = 'etcdctl|etcdutl|journalctl|kubectl|systemctl|talosctl';
const TOOL_COMMANDS =
  'alarm|bootstrap|cat|defrag|describe|disarm|dmesg|endpoint|etcd|get|health|list|logs|members?|pod|restore|save|service|snapshot|status';

const PUNCTUATION = '[.,;:?)”]';
const WORD_END = `(?=${PUNCTUATION}{0,3}(?: |$))`;
const FLAG = String.raw`--[a-z][a-z\d-]*(?:=\S+?)?`;
const START = `(?:etcdmark (?:${COMMANDS})|(?:${TOOLS})(?: (?:${TOOL_COMMANDS}|-[a-z]))+|${FLAG})${WORD_END}`;
/** Anything that is not an English word: a quoted value, a placeholder, a number, a path, a hyphenated name or another flag. */
const ARGUMENT = String.raw`(?:'[^']*'|(?=[A-Z]{2}|[\w~.]*[\d/=<-]|\w+\.\w)\S+?)${WORD_END}`;
/** A command to copy follows a colon, and ends its message without a period. All its words belong to it. */
const TO_COPY = `(?<=: )(?=${START})(?:(?![.,;](?: |$)).){1,2000}$`;
const CODE = new RegExp(`(${TO_COPY}|(?<=^|[ (“])${START}(?: ${ARGUMENT})*(?: [a-z]+$)?)`);

/** Splits the text so that the parts at odd indexes are code. */
export function splitAtCode(text: string): string[] {
  return text.split(CODE);
}

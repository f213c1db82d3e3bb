/** The error text and hint for each kind of YAML syntax error, including exceeded limits and stray characters. */
import type { ErrorCode } from 'yaml'
import type { FaultText } from './faults.ts'
import type { StrayCharacter } from './pasted-yaml.ts'
import { type ExceededLimit, yamlLimits } from './yaml-limits.ts'

/** Why a text isn't usable YAML: an error code from the parser (in capitals) or from our own checks. */
export type SyntaxCause = ErrorCode | ExceededLimit | StrayCharacter | 'unknown-alias' | 'circular-alias' | 'bad-key'

const otherError: FaultText = {
  says: 'is not valid YAML here',
  hint: 'Look at this line and the one above: an unclosed quote or bracket, a missing ": ", or wrong indentation.',
}

/** Our replacements for the parser's messages, which quote the file and so could reveal secrets. */
const problems: Partial<Record<SyntaxCause, FaultText>> = {
  'too-deep': {
    says: 'is nested too deeply',
    hint: `The limit is ${yamlLimits.depth} levels. Close the brackets that are open.`,
  },
  'too-many-aliases': {
    says: `has too many aliases: the limit is ${yamlLimits.aliasCount}`,
    hint: 'Write the values instead of *name.',
  },
  'too-many-values': {
    says: 'is too large',
    hint: `The limit is ${yamlLimits.valueCount} values and 2 MiB, with aliases expanded. Write less, or fewer aliases.`,
  },
  'unknown-alias': { says: 'is an alias of nothing', hint: 'Quote text that begins with *: "*text".' },
  'circular-alias': { says: 'contains itself', hint: 'Remove the alias.' },
  'bad-key': { says: 'has a key that is not a plain word', hint: 'Use the keys that examples/quorum.yaml shows.' },
  'curly-quotes': { says: 'has curly quotes', hint: 'Replace them by straight ones: "text".' },
  'no-break-space': { says: 'has a no-break space', hint: 'Type the spaces of this line again.' },
  'invisible-character': { says: 'has an invisible character', hint: 'Type this value again.' },
  encoding: { says: 'has a character that is not UTF-8', hint: 'Save the file as UTF-8.' },
  ALIAS_PROPS: { says: 'an alias (*name) takes no tag or anchor', hint: 'Write the *name alone.' },
  BAD_ALIAS: { says: 'is not a name for an alias', hint: 'Text that begins with * or & needs quotes: "*text".' },
  BAD_DIRECTIVE: { says: 'is not a directive of YAML 1.2', hint: 'Remove the line that begins with %.' },
  BAD_DQ_ESCAPE: { says: 'has a backslash that YAML does not know', hint: 'Use single quotes, or write \\\\ for \\.' },
  BAD_INDENT: {
    says: 'is not indented as its neighbours are',
    hint: 'Give entries of one map or list one indentation.',
  },
  BAD_SCALAR_START: { says: 'begins with a character that YAML keeps for itself', hint: 'Put the text in quotes.' },
  BLOCK_AS_IMPLICIT_KEY: {
    says: 'has two "key:" on one line',
    hint: 'Put the text in quotes, or the second key on its own line.',
  },
  DUPLICATE_KEY: { says: 'is written twice in the same map', hint: 'Keep one of the two.' },
  MISSING_CHAR: {
    says: 'lacks a closing quote or bracket, or a space after ":" or ","',
    hint: 'Close it, or add the space.',
  },
  MULTILINE_IMPLICIT_KEY: {
    says: 'has a key that runs over two lines',
    hint: 'A ":" is missing, or an unclosed quote stands above.',
  },
  MULTIPLE_DOCS: { says: 'begins a second document (---)', hint: 'Keep the whole configuration in one document.' },
  RESOURCE_EXHAUSTION: { says: 'is nested too deeply', hint: 'Close the brackets that are open above.' },
  TAB_AS_INDENT: { says: 'is indented with a tab', hint: 'Indent with spaces.' },
  TAG_RESOLVE_FAILED: {
    says: 'has a tag (!…) that means nothing here',
    hint: 'Remove the tag; quote text that begins with "!".',
  },
}

export const syntaxProblem = (code: SyntaxCause): FaultText => problems[code] ?? otherError

/**
 * Finds the chat commands that Quorum's messages and docs suggest to users, such as `vm start web1`, so that tests can
 * check that each is still a valid command. There are three steps:
 *
 * 1. `textsOfCode` and `textsOfPage` collect the strings in the source code and the code spans in a Markdown page.
 * 2. `linesIn` finds the command lines in one of those texts.
 * 3. `faultOf` checks a command line against the command catalogue.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseSync, type Span, Visitor } from 'oxc-parser'
import type { z } from 'zod'
import { createProgram } from '../../src/app/cli/program.ts'
import { UserError } from '../../src/core/errors.ts'
import { describeArg } from '../../src/core/values/args.ts'
import { takesAt } from '../../src/syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../src/syntax/catalogue.ts'
import { assignArguments, type Token, tokenize } from '../../src/syntax/parse.ts'

const root = fileURLToPath(new URL('../../', import.meta.url))

export interface Text {
  /** Where the text is, as `path:line` relative to the repository root. */
  at: string
  /** The text, with `{}` in place of each interpolated value. */
  text: string
  /** Whether the text is the `hint` of an error, which tells the user what to do next. */
  isHint: boolean
  /** The names of the enclosing functions, variables and properties, outermost first. */
  names?: string[]
}

/**
 * Matches the source files that contain Quorum's own texts. The simulator is excluded because its texts are Proxmox's.
 */
const ownSourceFile = /^(?:src(?!\/simulator\/)|commands|workers)\/.*\.ts$/

/** Returns the string and template literals in our source code, in both English and Spanish. */
export function textsOfCode(): Text[] {
  const files = ['commands', 'src', 'workers']
    .flatMap((folder) =>
      readdirSync(root + folder, { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
    )
    .filter((path) => ownSourceFile.test(path))
  return files.flatMap((path) => textsIn(path, readFileSync(root + path, 'utf8')))
}

function textsIn(path: string, source: string): Text[] {
  const { program } = parseSync(path, source)
  const lineStarts = [0, ...Array.from(source.matchAll(/\n/g), ({ index }) => index + 1)]
  const found: Text[] = []
  // These two sets identify literals by their start offset in the source.
  const hints = new Set<number>()
  const skipped = new Set<number>()
  const scopes: (Span & { name: string })[] = []
  const addScope = ({ start, end }: Span, id: Span | null) => {
    if (!id) return
    // The span of a variable's name includes its type annotation.
    const name = source.slice(id.start, id.end).replace(/: .*/s, '')
    scopes.push({ start, end, name: name.replaceAll("'", '') })
  }
  const addText = (start: number, text: string) => {
    if (skipped.has(start)) return
    const line = lineStarts.findLastIndex((lineStart) => lineStart <= start) + 1
    const names = scopes.filter((scope) => scope.start <= start && start < scope.end).map(({ name }) => name)
    found.push({ at: `${path}:${line}`, text, isHint: hints.has(start), names })
  }
  new Visitor({
    FunctionDeclaration: (node) => addScope(node, node.id),
    VariableDeclarator: (node) => addScope(node, node.id),
    // Treat `list.push(…)` as a scope, so that a pushed text gets the list's name.
    CallExpression(node) {
      const { callee } = node
      const isPush = callee.type === 'MemberExpression' && source.slice(callee.object.end, callee.end) === '.push'
      if (isPush) addScope(node, callee.object)
    },
    Property({ key, value }) {
      addScope(value, key)
      const name = key.type === 'Identifier' ? key.name : ''
      if (name === 'hint') hints.add(value.start)
      // Skip the input of a command's example, because examples have their own tests.
      if (name === 'input') skipped.add(value.start)
      // Skip label keys such as `learn cut:what`, which identify an argument and are never shown.
      if (path.startsWith('src/syntax/labels/')) skipped.add(key.start)
    },
    Literal(node) {
      if (typeof node.value === 'string') addText(node.start, node.value)
    },
    TemplateLiteral({ start, quasis }) {
      addText(start, quasis.map(({ value }) => value.cooked ?? '').join('{}'))
    },
  }).visit(program)
  return found
}

/** Returns the inline code spans of a Markdown page, and the lines in its code blocks that start with `/pve`. */
export function textsOfPage(path: string): Text[] {
  const lines = readFileSync(root + path, 'utf8').split('\n')
  let inBlock = false
  return lines.flatMap((line, i) => {
    if (line.startsWith('```')) inBlock = !inBlock
    const at = `${path}:${i + 1}`
    if (inBlock) return /^\/pve /.test(line) ? [{ at, text: `\`${line}\``, isHint: false }] : []
    return [...line.matchAll(/`[^`]+`/g)].map(([text]) => ({ at, text, isHint: false }))
  })
}

/** A command line found in a text. `whole` means that it is only the command, so that it can be pasted as it is. */
interface Suggested {
  line: string
  whole: boolean
}

/**
 * Matches the end of a command within prose: a following remark, punctuation, a shell operator or the end of the line.
 */
const endOfLine = /\s{2,}|\s#|[,;.)»](?:\s|$)|\s[—–→]|\s(?:&&|\|\|?)\s|\n|$/

/**
 * Returns the command lines in a text. It looks in three places: in backticks, in the prose outside them, and in a hint
 * that starts with a one-word command such as `status`.
 */
export function linesIn({ text, isHint }: Pick<Text, 'text' | 'isHint'>, catalogue: Catalogue): Suggested[] {
  const groups = [...catalogue.groups.keys()].join('|')
  const oneWordCommands = catalogue.entries.filter(({ path }) => !path.includes(' ')).map(({ path }) => path)
  const found: Suggested[] = []
  // Find code spans that start with a command group, such as `vm`, or with a one-word command.
  for (const [, typed] of text.matchAll(/`(?:\/pve )?([^`]+)`/g)) {
    if (new RegExp(`^(?:(?:${groups})(?: |$)|(?:${oneWordCommands.join('|')})(?: [^\\s]|$))`).test(typed!)) {
      found.push({ line: typed!.split(/\s{2,}|\s#/)[0]!.trim(), whole: true })
    }
  }
  const prose = text.replace(/`[^`]*`/g, '…')
  // Match a group name at the start of a word and the rest of its line, as in "Try: vm start web1". The first capture
  // is the separator before the name.
  const commandInProse = new RegExp(`(^|[:;.,(] ?|\\/pve |[^\\p{L}\\w./:{-])((?:${groups}) [\\p{L}{][^\\n]*)`, 'gu')
  for (let from = 0; from < prose.length;) {
    commandInProse.lastIndex = from
    const match = commandInProse.exec(prose)
    if (!match) break
    const [, before, tail] = match
    const start = match.index + before!.length
    const line = tail!.slice(0, tail!.search(endOfLine)).trim()
    const isFirst = start === 0
    // After a colon or `/pve`, or at the start of a hint, this is meant to be typed. Elsewhere it may be ordinary
    // prose, so it only counts if the command exists.
    const isInstruction = /: ?$|\/pve $/.test(before!) || (isFirst && isHint)
    const known = catalogue.findExact(words(line))
    if (isInstruction || known) found.push({ line, whole: isInstruction })
    // Continue after the group name, since the rest of the line may contain another command.
    from = start + tail!.split(' ')[0]!.length
  }
  if (isHint && new RegExp(`^(?:${oneWordCommands.join('|')})(?: |$)`).test(prose) && !/[.!]$/.test(prose)) {
    found.push({ line: prose.slice(0, prose.search(endOfLine)).trim(), whole: true })
  }
  return found
}

const words = (line: string): Token[] => line.split(/\s+/).map((text) => ({ text, quoted: false, endsQuoted: false }))

/** Returns whether the value is a placeholder: an interpolation (`{}`) or a word in capitals, such as `NAME`. */
const isPlaceholder = (value: string) => value.includes('{') || /^[^a-záéíóúñ]*\p{Lu}[^a-záéíóúñ]*$/u.test(value)

/**
 * The subcommands of the `quorum` executable, such as `doctor`, which are typed in a shell. The chat has a `quorum`
 * command too, but no words follow it.
 */
const shellSubcommands = new Set(['--version', ...createProgram().commands.map((command) => command.name())])

/** Returns why the line isn't a valid command, or `undefined` if it is valid or isn't meant for the chat. */
export function faultOf({ line, whole }: Suggested, catalogue: Catalogue): string | undefined {
  const tokens = tokenize(line)
  const [first, second] = tokens
  if (first?.text === 'quorum' && second && shellSubcommands.has(second.text)) return undefined
  // Followed by a script, `node` is Node.js rather than the chat's command group.
  if (first?.text === 'node' && second && /\.m?js$/.test(second.text)) return undefined
  // `ceph mon` belongs to Ceph's own CLI, which has the same name as the chat's command group.
  if (first?.text === 'ceph' && second?.text === 'mon') return undefined
  if (!first) return 'is empty'
  const found = catalogue.findExact(tokens)
  if (!found) {
    // Accept a single word, and a group whose subcommand is interpolated.
    if (tokens[1]?.text.includes('{') || tokens.length === 1) return undefined
    return `there is no command ${first.text} ${second?.text}`
  }
  return whole ? faultOfWhole(found) : faultOfNamed(found)
}

function faultOfWhole({ entry, rest }: { entry: Entry; rest: readonly Token[] }): string | undefined {
  try {
    return faultOfValues(entry, assignArguments(rest, entry.command).values)
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    // Allow a leftover `{}`, which stands for named arguments that are interpolated.
    if (error.code === 'left-over' && String(error.values.given).startsWith('{')) return undefined
    return `${entry.path}: ${error.code} ${JSON.stringify(error.values)}`
  }
}

/**
 * Checks a command that appears inside a sentence. Ordinary words may follow it, so only `name:value` pairs are
 * checked.
 */
function faultOfNamed({ entry, rest }: { entry: Entry; rest: readonly Token[] }): string | undefined {
  const named = rest.map(({ text }) => /^([a-z]+):(.+)$/.exec(text)).filter((match) => match !== null)
  const shape = entry.command.args.shape
  const commonNames = ['cluster', 'vm', 'ct']
  if (takesAt(entry.command)) commonNames.push('at')

  const unknownArgument = named.find(([, name]) => !(name! in shape) && !commonNames.includes(name!))
  if (unknownArgument) return `${entry.path}: no argument ${unknownArgument[1]}`
  return faultOfValues(entry, Object.fromEntries(named.map(([, name, value]) => [name!, value!])))
}

/** The kinds of argument whose values we validate against their schema. */
const validatedKinds = new Set(['choice', 'boolean', 'integer', 'vmid', 'size', 'disk', 'name'])

function faultOfValues({ path, command }: Entry, values: Record<string, string>): string | undefined {
  for (const [name, value] of Object.entries(values)) {
    const schema = command.args.shape[name] as z.ZodType | undefined
    if (!schema || isPlaceholder(value) || !validatedKinds.has(describeArg(schema).kind)) continue
    if (!schema.safeParse(value).success) return `${path}: ${name} does not take ${value}`
  }
  return undefined
}

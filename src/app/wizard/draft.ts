/**
 * Holds the new `quorum.yaml` and environment files in memory until `quorum setup` saves them.
 *
 * The files may have been edited by hand, so we modify the parsed YAML document instead of generating a new one.
 * Anything that we don't set stays as it is, including comments. A secret is written to the environment file of the
 * process that uses it, and `quorum.yaml` only gets a reference such as `${PVE_ACT_SECRET}`.
 */

import { type Document, isAlias, isCollection, isNode, isScalar, parseDocument, visit } from 'yaml'
import { chooseEnvFile, type EnvFileName } from '../../config/env-file.ts'
import { parseEnvText } from '../../config/env-syntax.ts'
import { mask, unmask } from '../../config/mask.ts'
import { cleanPastedYaml } from '../../config/pasted-yaml.ts'
import type { Installation } from './installation.ts'

/** The location of a value in the YAML document, such as `['clusters', 0, 'tls']`. */
type Path = readonly (string | number)[]

export interface DraftFile {
  path: string
  text: string
  mode: number
}

export class ConfigDraft {
  /** The environment variables to write, by name. */
  readonly variables: Record<string, string> = {}
  /** Additional files to write, such as a CA certificate. */
  readonly otherFiles: DraftFile[] = []
  readonly #document: Document
  readonly #envFiles: Installation['envFiles']
  /** Which environment file each secret belongs in. Variables that aren't listed go into `quorum.env`. */
  readonly #filesOfSecrets = new Map<string, EnvFileName>()

  constructor({ configText, envFiles }: Installation) {
    // The failsafe schema keeps every value a string, because Discord IDs would lose their last digits as numbers.
    // `mask` hides `${…}` references from the YAML parser.
    this.#document = parseDocument(mask(cleanPastedYaml(configText)), { schema: 'failsafe' })
    this.#envFiles = envFiles
  }

  /** Returns whether there is a value at `path`. An empty value, `~` and `null` count as missing. */
  has(path: Path): boolean {
    const node = this.#document.getIn(path, true)
    const isEmpty = isScalar(node) && /^(?:|~|null)$/.test(String(node.value))
    return isNode(node) && !isEmpty
  }

  set(path: Path, value: unknown): void {
    this.#ensureMap(path.slice(0, -1))

    const node = this.#document.createNode(value)
    visit(node, {
      Scalar(_key, scalar) {
        // Quote strings of digits, or other YAML parsers would round a Discord server ID.
        if (/^\d+$/.test(String(scalar.value))) scalar.type = 'QUOTE_DOUBLE'
      },
    })

    // Pass a string as it is, so that the library updates an existing value in place and keeps its comment.
    this.#document.setIn(path, typeof value === 'string' ? value : node)
  }

  delete(path: Path): void {
    if (this.has(path)) this.#document.deleteIn(path)
  }

  append(path: Path, item: unknown): void {
    this.#ensureMap(path.slice(0, -1))
    if (!this.has(path)) this.#document.setIn(path, this.#document.createNode([]))
    this.#document.addIn(path, this.#document.createNode(item))
  }

  /** Stores the value in an environment file, and a reference to it in `quorum.yaml`. */
  setSecret(path: Path, variable: string, value: string): void {
    this.set(path, mask(`\${${variable}}`))
    this.variables[variable] = value
    // With several files, the setting's path tells us which process needs the secret, and so which file gets it.
    if (this.#envFiles.length > 1) this.#filesOfSecrets.set(variable, chooseEnvFile([path]))
  }

  /** Adds a YAML comment at the start of a top-level section. */
  explain(section: string, comment: string): void {
    const node = this.#document.get(section, true)
    if (isCollection(node)) node.commentBefore = ` ${comment}`
  }

  get configText(): string {
    return unmask(this.#document.toString({ lineWidth: 0 }))
  }

  /**
   * The new contents of the environment files. Each variable is set in the file where it belongs and removed from the
   * others, where an old value could override it.
   */
  get envFiles(): DraftFile[] {
    return this.#envFiles.map(({ name: file, path, text: savedText }) => {
      let text = savedText
      for (const [name, value] of Object.entries(this.variables)) {
        const belongsHere = file === (this.#filesOfSecrets.get(name) ?? 'quorum.env')
        text = belongsHere ? setVariable(text, name, value) : removeVariable(text, name)
      }
      return { path, text, mode: 0o600 }
    })
  }

  /**
   * Creates any missing maps along a path. A YAML alias is replaced with a copy, so that its other uses don't change.
   */
  #ensureMap(path: Path): void {
    if (path.length > 0) this.#ensureMap(path.slice(0, -1))

    const node = this.#document.getIn(path, true)
    if (isCollection(node)) return

    const contents = isAlias(node) ? node.toJS(this.#document) : {}
    this.#document.setIn(path, this.#document.createNode(contents))
  }
}

/**
 * Returns the environment file's text with the variable set. We use single quotes because Quorum, Docker Compose,
 * systemd and shells all parse those the same way.
 */
function setVariable(text: string, name: string, value: string): string {
  const saved = parseEnvText(text).assignments.findLast((assignment) => assignment.name === name)
  if (saved?.value === value) return text
  return `${removeVariable(text, name).trimEnd()}\n${name}='${value}'\n`.trimStart()
}

/** Returns the text without any assignment to `name`. An assignment can span several lines. */
function removeVariable(text: string, name: string): string {
  const assignments = parseEnvText(text).assignments.filter((assignment) => assignment.name === name)
  const isRemoved = (lineNumber: number): boolean =>
    assignments.some(({ line, lastLine }) => line <= lineNumber && lineNumber <= lastLine)
  return text
    .split('\n')
    .filter((_line, i) => !isRemoved(i + 1))
    .join('\n')
}

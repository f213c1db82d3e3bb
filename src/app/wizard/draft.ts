/**
 * The next quorum.yaml and environment files, in memory, until `quorum setup` saves them.
 *
 * The files may have been edited by hand, so the YAML is changed as a document and not rewritten: what is not set
 * here stays as it is, comments included. A secret goes to the file of the process that uses it, and quorum.yaml gets
 * a reference such as `${PVE_ACT_SECRET}`.
 */

import { type Document, isAlias, isCollection, isNode, isScalar, parseDocument, visit } from 'yaml'
import { chooseEnvFile, type EnvFileName } from '../../config/env-file.ts'
import { parseEnvText } from '../../config/env-syntax.ts'
import { mask, unmask } from '../../config/mask.ts'
import { cleanPastedYaml } from '../../config/pasted-yaml.ts'
import type { Installation } from './installation.ts'

type Path = readonly (string | number)[]

export interface DraftFile {
  path: string
  text: string
  mode: number
}

export class ConfigDraft {
  readonly variables: Record<string, string> = {}
  readonly otherFiles: DraftFile[] = []
  readonly #document: Document
  readonly #envFiles: Installation['envFiles']
  readonly #filesOfSecrets = new Map<string, EnvFileName>()

  constructor({ configText, envFiles }: Installation) {
    // Every value stays text: as numbers, the ids of Discord would lose their last digits.
    this.#document = parseDocument(mask(cleanPastedYaml(configText)), { schema: 'failsafe' })
    this.#envFiles = envFiles
  }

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
        // Other programs that read YAML would round the id of a Discord server.
        if (/^\d+$/.test(String(scalar.value))) scalar.type = 'QUOTE_DOUBLE'
      },
    })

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

  /** Puts the value into an environment file and a reference to it into quorum.yaml. */
  setSecret(path: Path, variable: string, value: string): void {
    this.set(path, mask(`\${${variable}}`))
    this.variables[variable] = value
    if (this.#envFiles.length > 1) this.#filesOfSecrets.set(variable, chooseEnvFile([path]))
  }

  /** Writes a comment at the beginning of a section. */
  explain(section: string, comment: string): void {
    const node = this.#document.get(section, true)
    if (isCollection(node)) node.commentBefore = ` ${comment}`
  }

  get configText(): string {
    return unmask(this.#document.toString({ lineWidth: 0 }))
  }

  /** A variable is also removed from the files into which it does not belong, where an old value could win. */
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

  /** Creates the maps along a path. An alias is replaced by a copy, so that its other uses do not change. */
  #ensureMap(path: Path): void {
    if (path.length > 0) this.#ensureMap(path.slice(0, -1))

    const node = this.#document.getIn(path, true)
    if (isCollection(node)) return

    const contents = isAlias(node) ? node.toJS(this.#document) : {}
    this.#document.setIn(path, this.#document.createNode(contents))
  }
}

/** In single quotes, Quorum, Compose, systemd and shells all read a value alike. */
function setVariable(text: string, name: string, value: string): string {
  const saved = parseEnvText(text).assignments.findLast((assignment) => assignment.name === name)
  if (saved?.value === value) return text
  return `${removeVariable(text, name).trimEnd()}\n${name}='${value}'\n`.trimStart()
}

function removeVariable(text: string, name: string): string {
  const assignments = parseEnvText(text).assignments.filter((assignment) => assignment.name === name)
  const isRemoved = (number: number): boolean =>
    assignments.some(({ line, lastLine }) => line <= number && number <= lastLine)
  return text
    .split('\n')
    .filter((_line, i) => !isRemoved(i + 1))
    .join('\n')
}

/**
 * The next quorum.yaml and quorum.env, in memory, until `quorum setup` saves them.
 *
 * The files may have been edited by hand, so the YAML is changed as a document and not rewritten: what is not set
 * here stays as it is, comments included. Secrets go to quorum.env, and quorum.yaml gets a reference such as
 * `${PVE_ACT_SECRET}`.
 */
import { parseEnv } from 'node:util'
import { type Document, isAlias, isCollection, isNode, isScalar, parseDocument, visit } from 'yaml'
import { mask, unmask } from '../../config/mask.ts'
import { cleanPastedYaml } from '../../config/pasted-yaml.ts'
import type { Installation } from './installation.ts'

type Path = readonly (string | number)[]

export interface DraftFile {
  path: string
  text: string
  mode: number
}

export class Draft {
  readonly variables: Record<string, string> = {}
  readonly otherFiles: DraftFile[] = []
  readonly #document: Document
  readonly #envText: string

  constructor({ configText, envText }: Installation) {
    // Every value stays text: as numbers, the ids of Discord would lose their last digits.
    this.#document = parseDocument(mask(cleanPastedYaml(configText)), { schema: 'failsafe' })
    this.#envText = envText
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

  /** Puts the value into quorum.env and a reference to it into quorum.yaml. */
  setSecret(path: Path, variable: string, value: string): void {
    this.set(path, mask(`\${${variable}}`))
    this.variables[variable] = value
  }

  /** Writes a comment at the beginning of a section. */
  explain(section: string, comment: string): void {
    const node = this.#document.get(section, true)
    if (isCollection(node)) node.commentBefore = ` ${comment}`
  }

  get configText(): string {
    return unmask(this.#document.toString({ lineWidth: 0 }))
  }

  /** In single quotes, Node, Compose, systemd and shells all read a value alike. */
  get envText(): string {
    const saved = parseEnv(this.#envText) as Record<string, string>
    let lines = this.#envText.trimEnd().split('\n')

    for (const [name, value] of Object.entries(this.variables)) {
      if (saved[name] === value) continue

      const assignment = new RegExp(`^\\s*(?:export\\s+)?${name}\\s*=`)
      lines = [...lines.filter((line) => !assignment.test(line)), `${name}='${value}'`]
    }

    return `${lines.join('\n').trimStart()}\n`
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

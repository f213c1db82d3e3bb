/**
 * Converts a parsed YAML document into plain values. We use this instead of the library's `toJS` because it also:
 * - records the position of every key and value for error messages;
 * - counts values while expanding aliases, so that a small file can't grow without limit;
 * - keeps a scalar other than null as a string if converting it would change it. For example, the password `007` stays
 *   `'007'`, and an 18-digit Discord ID isn't rounded.
 */
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  type Scalar,
  visit,
} from 'yaml'
import type { Path } from './faults.ts'
import { unmask } from './mask.ts'
import { findStrayCharacter } from './pasted-yaml.ts'
import type { SyntaxCause } from './syntax.ts'
import { hasUndecodedBytes } from './text-file.ts'
import { type ExceededLimit, yamlLimits } from './yaml-limits.ts'

export class YamlReader {
  /** The offset of each value in the file. This map and the next two are keyed by `JSON.stringify(path)`. */
  readonly values = new Map<string, number>()
  /** The offset of each key in the file. */
  readonly keys = new Map<string, number>()
  /** The original text of each scalar. */
  readonly texts = new Map<string, string>()
  /** The invalid keys and values that were found. */
  readonly refused: { offset: number; path: Path; cause: SyntaxCause }[] = []
  /** The size limit that was exceeded, if any. Once this is set, reading stops. */
  exceededLimit: ExceededLimit | undefined

  readonly #aliasTargets: ReadonlyMap<Alias, Node>
  readonly #aliasTargetsBeingRead = new Set<Node>()
  #valueCount = 0
  #characterCount = 0

  constructor(doc: Document) {
    this.#aliasTargets = resolveAliases(doc)
  }

  /**
   * Converts a node and its children.
   * @param aliasOffset the offset of the alias through which we reached this node, if any. Errors are reported there.
   */
  read(node: unknown, path: Path, aliasOffset?: number): unknown {
    this.#countValue(path)
    if (this.exceededLimit) return undefined
    if (isAlias(node)) return this.#readAlias(node, path, node.range?.[0] ?? 0)

    const offset = aliasOffset ?? (node as Node | null)?.range?.[0] ?? 0
    this.values.set(JSON.stringify(path), offset)

    if (isScalar(node)) return this.#readScalar(node, path, offset)
    if (isSeq(node)) return node.items.map((item, i) => this.read(item, [...path, i], aliasOffset))
    // A pasted URL that ends in a colon is parsed as a map, so check for that first.
    if (isMap(node)) return findBrowserAddress(node.items) ?? this.#readMap(node.items, path, aliasOffset)
    return undefined
  }

  #countValue(path: Path): void {
    this.#valueCount++
    if (path.length > yamlLimits.depth) this.exceededLimit = 'too-deep'
    if (this.#valueCount > yamlLimits.valueCount || this.#characterCount > yamlLimits.characterCount) {
      this.exceededLimit = 'too-many-values'
    }
  }

  #readAlias(alias: Alias, path: Path, offset: number): unknown {
    const target = this.#aliasTargets.get(alias)
    if (!target) return this.#addError(offset, path, 'unknown-alias')
    if (this.#aliasTargetsBeingRead.has(target)) return this.#addError(offset, path, 'circular-alias')

    this.#aliasTargetsBeingRead.add(target)
    const value = this.read(target, path, offset)
    this.#aliasTargetsBeingRead.delete(target)
    return value
  }

  #readScalar({ value, source, type }: Scalar, path: Path, offset: number): unknown {
    const written = unmask(source ?? String(value))
    this.#characterCount += written.length
    this.texts.set(JSON.stringify(path), written)

    // Quoted values and passwords may contain unusual characters on purpose, so only reject encoding errors in them.
    const isVerbatim = type !== 'PLAIN' || path.at(-1) === 'password'
    const strayCharacter = findStrayCharacter(written)
    if (strayCharacter && (!isVerbatim || hasUndecodedBytes(written))) this.#addError(offset, path, strayCharacter)

    if (typeof value === 'string') return unmask(value)
    // Keep the original text if parsing changed it. As numbers, passwords would lose leading zeros and Discord IDs
    // would lose their last digits.
    return value === null || String(value) === written ? value : written
  }

  #readMap(pairs: Pair[], path: Path, aliasOffset: number | undefined): Record<string, unknown> {
    const map: Record<string, unknown> = {}
    for (const { key, value } of pairs) {
      if (this.exceededLimit) break

      const offset = aliasOffset ?? (key as Node | null)?.range?.[0] ?? 0
      const cause = this.#checkKey(key)
      if (cause) {
        this.#countValue(path)
        this.#addError(offset, path, cause)
        continue
      }

      const name = readKeyName(key as Scalar)
      this.keys.set(JSON.stringify([...path, name]), offset)
      const plainValue = this.read(value, [...path, name], aliasOffset)
      // Treat a key without a value as missing.
      if (plainValue !== null && plainValue !== undefined) map[name] = plainValue
    }
    return map
  }

  #checkKey(key: unknown): SyntaxCause | undefined {
    if (!isScalar(key) || key.value === '__proto__' || String(key.value).length > yamlLimits.keyLength) return 'bad-key'
    return findStrayCharacter(readKeyName(key))
  }

  #addError(offset: number, path: Path, cause: SyntaxCause): undefined {
    this.refused.push({ offset, path, cause })
    return undefined
  }
}

const readKeyName = (key: Scalar): string => unmask(String(key.value ?? ''))

/** Maps each alias to its target in one pass. The library's `resolve` walks the whole document for every alias. */
function resolveAliases(doc: Document): Map<Alias, Node> {
  const anchors = new Map<string, Node>()
  const targets = new Map<Alias, Node>()

  visit(doc, {
    Value(_key, node): void {
      if (node.anchor) anchors.set(node.anchor, node)
    },
    Alias(_key, alias): void {
      const target = anchors.get(alias.source)
      if (target) targets.set(alias, target)
    },
  })
  return targets
}

/**
 * Recovers a pasted Proxmox web UI URL, such as `https://pve1:8006/#v1:0:`. It ends with a colon, so YAML parses it as
 * a map with one key and no value. Returns `undefined` for a real map.
 */
function findBrowserAddress([pair, ...others]: Pair[]): string | undefined {
  if (others.length > 0 || !isScalar(pair?.key)) return undefined
  return /^\S{1,300}#v1:/.exec(String(pair.key.value))?.[0]
}

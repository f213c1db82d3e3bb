/**
 * Converts a parsed YAML document into plain values, in place of the library's `toJS`.
 *
 * It records the position of every key and value for error messages, counts values while it expands aliases so that a
 * small file cannot grow without limit, and keeps a scalar as text if converting would change it. For example, the
 * password `007` stays `'007'`, and a Discord id of 18 digits is not rounded.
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

/** Turns YAML nodes into plain values, and notes the position of each. */
export class YamlReader {
  /** The offset of each value in the file. All three maps are keyed by the path as JSON. */
  readonly values = new Map<string, number>()
  /** The offset of each key in the file. */
  readonly keys = new Map<string, number>()
  /** Each scalar as it was written. */
  readonly texts = new Map<string, string>()
  readonly refused: { offset: number; path: Path; cause: SyntaxCause }[] = []
  /** Once it is set, nothing more is read. */
  exceededLimit: ExceededLimit | undefined

  readonly #aliasTargets: ReadonlyMap<Alias, Node>
  readonly #aliasTargetsBeingRead = new Set<Node>()
  #valueCount = 0
  #characterCount = 0

  constructor(doc: Document) {
    this.#aliasTargets = resolveAliases(doc)
  }

  /** @param aliasOffset where the alias stands through which this node is read; its faults are reported there */
  read(node: unknown, path: Path, aliasOffset?: number): unknown {
    this.#countValue(path)
    if (this.exceededLimit) return undefined
    if (isAlias(node)) return this.#readAlias(node, path, node.range?.[0] ?? 0)

    const offset = aliasOffset ?? (node as Node | null)?.range?.[0] ?? 0
    this.values.set(JSON.stringify(path), offset)

    if (isScalar(node)) return this.#readScalar(node, path, offset)
    if (isSeq(node)) return node.items.map((item, i) => this.read(item, [...path, i], aliasOffset))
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
    if (!target) return this.#refuse(offset, path, 'unknown-alias')
    if (this.#aliasTargetsBeingRead.has(target)) return this.#refuse(offset, path, 'circular-alias')

    this.#aliasTargetsBeingRead.add(target)
    const value = this.read(target, path, offset)
    this.#aliasTargetsBeingRead.delete(target)
    return value
  }

  #readScalar({ value, source, type }: Scalar, path: Path, offset: number): unknown {
    const written = unmask(source ?? String(value))
    this.#characterCount += written.length
    this.texts.set(JSON.stringify(path), written)

    const isVerbatim = type !== 'PLAIN' || path.at(-1) === 'password'
    const strayCharacter = findStrayCharacter(written)
    if (strayCharacter && (!isVerbatim || hasUndecodedBytes(written))) this.#refuse(offset, path, strayCharacter)

    if (typeof value === 'string') return unmask(value)
    // As numbers, passwords would lose leading zeros, and ids of Discord their last digits.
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
        this.#refuse(offset, path, cause)
        continue
      }

      const name = readKeyName(key as Scalar)
      this.keys.set(JSON.stringify([...path, name]), offset)
      const plainValue = this.read(value, [...path, name], aliasOffset)
      if (plainValue !== null && plainValue !== undefined) map[name] = plainValue
    }
    return map
  }

  #checkKey(key: unknown): SyntaxCause | undefined {
    if (!isScalar(key) || key.value === '__proto__' || String(key.value).length > yamlLimits.keyLength) return 'bad-key'
    return findStrayCharacter(readKeyName(key))
  }

  #refuse(offset: number, path: Path, cause: SyntaxCause): undefined {
    this.refused.push({ offset, path, cause })
    return undefined
  }
}

const readKeyName = (key: Scalar): string => unmask(String(key.value ?? ''))

/** The library's own `resolve` walks the whole document for each alias. */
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

/** The address of Proxmox's web interface ends with a colon, so YAML takes it for a key without a value. */
function findBrowserAddress([pair, ...others]: Pair[]): string | undefined {
  if (others.length > 0 || !isScalar(pair?.key)) return undefined
  return /^\S{1,300}#v1:/.exec(String(pair.key.value))?.[0]
}

/**
 * Parses a YAML file into plain values and remembers each value's position, so that later validation can report
 * `clusters[0].poll` with its line and column.
 *
 * Before parsing, we clean up copy-and-paste artifacts, mask `${…}` references and check the size limits. None of this
 * moves a value. Syntax errors use our own texts, because the parser's messages quote the file, which can contain
 * secrets.
 */
import { type Document, isScalar, LineCounter, parseDocument, visit } from 'yaml'
import { type Fault, type Path, pathText } from './faults.ts'
import { mask } from './mask.ts'
import { cleanPastedYaml } from './pasted-yaml.ts'
import { type SyntaxCause, syntaxProblem } from './syntax.ts'
import { findExceededLimit } from './yaml-limits.ts'
import { YamlReader } from './yaml-reader.ts'

export interface Source {
  data: unknown
  /** Returns the position of the value at `path`, or of its closest ancestor if the value is missing. */
  at(path: Path): { line: number; column: number }
  /** Returns the position of the value's key. */
  atKey(path: Path): { line: number; column: number }
  /** Returns a scalar's original text without quotes, or `undefined` for maps and lists. */
  written(path: Path): string | undefined
}

export interface SourceFault extends Fault {
  cause: SyntaxCause
}

/**
 * Parses YAML 1.2, which includes JSON. A key without a value is treated as missing, and `${…}` doesn't need quotes,
 * even inside `{ }`. `source` is `undefined` if the text has syntax errors or exceeds a limit.
 */
export function readSource(text: string): { source?: Source; faults: SourceFault[] } {
  const lines = new LineCounter()
  const toPosition = (offset: number) => {
    const { line, col } = lines.linePos(offset)
    return { line: Math.max(line, 1), column: Math.max(col, 1) }
  }
  const faultAt = (offset: number, cause: SyntaxCause, path: Path = []): SourceFault => ({
    ...toPosition(offset),
    path: pathText(path),
    cause,
    ...syntaxProblem(cause),
  })

  const yaml = mask(cleanPastedYaml(text))
  const exceededLimit = findExceededLimit(yaml)
  if (exceededLimit) return { faults: [faultAt(0, exceededLimit)] }

  const doc = parseDocument(yaml, { lineCounter: lines, prettyErrors: false, uniqueKeys: false })
  const syntaxFaults = [
    ...[...doc.errors, ...doc.warnings].map(({ code, pos }) => faultAt(pos[0], code)),
    ...findDuplicateKeyOffsets(doc).map((offset) => faultAt(offset, 'DUPLICATE_KEY')),
  ]

  // A file that is indented with tabs causes many other errors. Report only the tabs, so that the cause is clear.
  const tabFaults = syntaxFaults.filter(({ cause }) => cause === 'TAB_AS_INDENT')
  if (syntaxFaults.length > 0) return { faults: firstOfEachLine(tabFaults.length > 1 ? tabFaults : syntaxFaults) }

  // Convert the document to plain values. The reader records the offset of each key and value, by path.
  const reader = new YamlReader(doc)
  const data = reader.read(doc.contents, [])
  if (reader.exceededLimit) return { faults: [faultAt(0, reader.exceededLimit)] }
  const faults = reader.refused.map(({ offset, path, cause }) => faultAt(offset, cause, path))

  const findOffset = (path: Path, offsets: Map<string, number>): number => {
    const exactOffset = offsets.get(JSON.stringify(path)) ?? reader.values.get(JSON.stringify(path))
    if (exactOffset !== undefined) return exactOffset
    return path.length === 0 ? 0 : findOffset(path.slice(0, -1), reader.values)
  }

  const source: Source = {
    data,
    at: (path) => toPosition(findOffset(path, reader.values)),
    atKey: (path) => toPosition(findOffset(path, reader.keys)),
    written: (path) => reader.texts.get(JSON.stringify(path)),
  }
  return { source, faults }
}

/** Keeps only the first error on each line. One missing quote causes many errors, and the first is the useful one. */
function firstOfEachLine(faults: SourceFault[]): SourceFault[] {
  const ordered = faults.toSorted((a, b) => a.line - b.line || a.column - b.column)
  return ordered.filter((fault, i) => fault.line !== ordered[i - 1]?.line)
}

/**
 * Returns the offsets of duplicate keys. We don't use the parser's own check, because it compares every pair of keys
 * and takes seconds on a large map.
 */
function findDuplicateKeyOffsets(doc: Document): number[] {
  const offsets: number[] = []
  visit(doc, {
    Map(_key, { items }): void {
      const names = new Set<string>()
      for (const key of items.map((pair) => pair.key).filter(isScalar)) {
        if (names.has(String(key.value))) offsets.push(key.range?.[0] ?? 0)
        names.add(String(key.value))
      }
    },
  })
  return offsets
}

/**
 * Parses a YAML file into plain values, and remembers where each one stands, so that a later check can report
 * `clusters[0].poll` with its line and column.
 *
 * Before parsing, the text is cleaned of what pasting adds, its `${…}` references are masked, and its size is checked.
 * None of this moves a value. Syntax errors get Quorum's own texts, because the parser's messages quote the file, which
 * can contain secrets.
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
  /** The position of a value, or of the innermost existing one around it. */
  at(path: Path): { line: number; column: number }
  /** The position of the key of that value. */
  atKey(path: Path): { line: number; column: number }
  /** A scalar as written, without quotes; undefined for maps and lists. */
  written(path: Path): string | undefined
}

export interface SourceFault extends Fault {
  cause: SyntaxCause
}

/** Reads YAML 1.2, and so JSON. A key without a value counts as absent. `${…}` needs no quotes, also inside of `{ }`. */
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

  // A file that is indented with tabs has many other errors, which would hide the cause.
  const tabFaults = syntaxFaults.filter(({ cause }) => cause === 'TAB_AS_INDENT')
  if (syntaxFaults.length > 0) return { faults: firstOfEachLine(tabFaults.length > 1 ? tabFaults : syntaxFaults) }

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

/** One missing quote causes many errors in its line, of which the first is the helpful one. */
function firstOfEachLine(faults: SourceFault[]): SourceFault[] {
  const ordered = faults.toSorted((a, b) => a.line - b.line || a.column - b.column)
  return ordered.filter((fault, i) => fault.line !== ordered[i - 1]?.line)
}

/** The parser's own check compares each key with all others, which takes seconds in a large map. */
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

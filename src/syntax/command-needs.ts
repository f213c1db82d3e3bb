/** What the commands of a catalogue need of each token. */

import type { Need } from '../core/needs.ts'
import { everyJob, needsAccessToken, privilegesByPath } from '../core/needs.ts'
import type { Worker } from '../core/worker.ts'
import type { Catalogue, Entry } from './catalogue.ts'

/** The workers that run a command's jobs, according to `workers` and its examples. */
export function workersOf({ command }: Entry, catalogue: Catalogue): Pick<Worker, 'needs'>[] {
  const declared = command.workers ?? []
  const narrowed = new Set(declared.flatMap((worker) => ('narrows' in worker ? [worker.narrows] : [])))

  const namesInExamples = new Set(command.examples.flatMap(({ plans }) => plans ?? []))
  const inExamples = [...namesInExamples].flatMap((name) => catalogue.worker(name) ?? [])
  return [...declared, ...inExamples.filter((worker) => !narrowed.has(worker))]
}

export type TokenKind = 'read' | 'act' | 'access'

/** What a command needs of each token: the reading one for its plan, the acting one for its jobs, one for access. */
export function needsOf(entry: Entry, catalogue: Catalogue): Record<TokenKind, readonly Need[]> {
  const workers = workersOf(entry, catalogue)
  const jobNeeds = workers.flatMap(({ needs }) => needs ?? [])
  return {
    read: entry.command.needs ?? [],
    act: workers.length === 0 ? [] : [...everyJob, ...jobNeeds.filter((need) => !needsAccessToken(need))],
    access: jobNeeds.filter(needsAccessToken),
  }
}

/** What a role for one of the tokens must hold so that every command works. */
export function everyPrivilege(catalogue: Catalogue, kind: TokenKind, major: number): string[] {
  const needs = catalogue.entries.flatMap((entry) => needsOf(entry, catalogue)[kind])
  return [...new Set(privilegesByPath(needs, major).flatMap(({ privileges }) => privileges))].sort()
}

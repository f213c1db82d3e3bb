/**
 * Works out which Proxmox privileges each of Quorum's three API tokens needs, from what commands and workers declare.
 *
 * The `read` token makes plans, the `act` token runs jobs, and the `access` token changes users and permissions.
 */
import { baseJobPermissions, needsAccessToken, type Permission, privilegesByPath } from '../core/permissions.ts'
import type { Worker } from '../core/worker.ts'
import type { Catalogue, Entry } from './catalogue.ts'

/** The workers that run a command's jobs, according to `workers` and its examples. */
export function workersOf({ command }: Entry, catalogue: Catalogue): Pick<Worker, 'permissions'>[] {
  const declared = command.workers ?? []
  const narrowed = new Set(declared.flatMap((worker) => ('narrows' in worker ? [worker.narrows] : [])))

  const namesInExamples = new Set(command.examples.flatMap(({ plans }) => plans ?? []))
  const inExamples = [...namesInExamples].flatMap((name) => catalogue.worker(name) ?? [])
  return [...declared, ...inExamples.filter((worker) => !narrowed.has(worker))]
}

export type TokenKind = 'read' | 'act' | 'access'

/** What a command needs of each token: the reading one for its plan, the acting one for its jobs, one for access. */
export function permissionsOf(entry: Entry, catalogue: Catalogue): Record<TokenKind, readonly Permission[]> {
  const workers = workersOf(entry, catalogue)
  const jobPermissions = workers.flatMap(({ permissions }) => permissions ?? [])
  return {
    read: entry.command.permissions ?? [],
    act:
      workers.length === 0
        ? []
        : [...baseJobPermissions, ...jobPermissions.filter((permission) => !needsAccessToken(permission))],
    access: jobPermissions.filter(needsAccessToken),
  }
}

/** What a role for one of the tokens must hold so that every command works. */
export function listAllPrivileges(catalogue: Catalogue, kind: TokenKind, major: number): string[] {
  const permissions = catalogue.entries.flatMap((entry) => permissionsOf(entry, catalogue)[kind])
  return [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort()
}

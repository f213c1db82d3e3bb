/**
 * Works out which Proxmox privileges each of Quorum's three API tokens needs, based on the permissions that commands
 * and workers declare. The setup wizard and the `doctor` checks use this to create and verify the tokens' roles.
 *
 * The `read` token is used to plan commands, the `act` token runs jobs, and the `access` token changes users and
 * permissions.
 */
import { baseJobPermissions, needsAccessToken, type Permission, privilegesByPath } from '../core/permissions.ts'
import type { Worker } from '../core/worker.ts'
import type { Catalogue, Entry } from './catalogue.ts'

/**
 * Returns the workers that run a command's jobs: those that it declares, plus those that its examples name in `plans`.
 * A declared worker with `narrows` replaces the worker that it refers to.
 */
export function workersOf({ command }: Entry, catalogue: Catalogue): Pick<Worker, 'permissions'>[] {
  const declared = command.workers ?? []
  const narrowed = new Set(declared.flatMap((worker) => ('narrows' in worker ? [worker.narrows] : [])))

  const namesInExamples = new Set(command.examples.flatMap(({ plans }) => plans ?? []))
  const inExamples = [...namesInExamples].flatMap((name) => catalogue.worker(name) ?? [])
  return [...declared, ...inExamples.filter((worker) => !narrowed.has(worker))]
}

export type TokenKind = 'read' | 'act' | 'access'

/** Returns the permissions that a command needs for each token. A command without workers needs none for `act`. */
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

/**
 * Returns the privileges that a token's role needs for every command to work.
 * @param major the major version of Proxmox VE
 */
export function listAllPrivileges(catalogue: Catalogue, kind: TokenKind, major: number): string[] {
  const permissions = catalogue.entries.flatMap((entry) => permissionsOf(entry, catalogue)[kind])
  return [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort()
}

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
 * Throws if a command has planned a job for a worker that isn't in its `workers`. That is a bug, because the tokens
 * could lack the worker's privileges.
 */
export function requireDeclaredWorker(path: string, worker: Worker, catalogue: Catalogue): void {
  const { workers = [] } = catalogue.commandAt(path)
  if (workers.some((declared) => (declared.narrows ?? declared) === worker)) return
  throw new Error(`${path} plans a job for ${catalogue.workerName(worker)}, which is missing from its \`workers\``)
}

export type TokenKind = 'read' | 'act' | 'access'

/** Returns the permissions that a command needs for each token. A command without workers needs none for `act`. */
export function permissionsOf(entry: Entry): Record<TokenKind, readonly Permission[]> {
  const { workers = [] } = entry.command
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
  const permissions = catalogue.entries.flatMap((entry) => permissionsOf(entry)[kind])
  return [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort()
}

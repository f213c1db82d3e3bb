/**
 * Lists the ways in which the migrations that HA is making right now may end, so that a prediction can try each.
 *
 * Such a migration affects other guests. Proxmox counts a migrating guest on both its source and its target, as load
 * and for apart rules (`get_used_service_nodes` in `Usage.pm`). HA also repeats a failed migration for as long as the
 * rules ask for it, and between two attempts the guest counts on its source alone. Where another guest is recovered can
 * therefore depend on whether and when the migration succeeds, and we know neither.
 */
import { isHaMoving } from '../../../core/evidence/ha-protection.ts'
import { isStartedState } from '../../guests/ha-state.ts'
import type { ClusterModel } from '../cluster-model.ts'

/** A migration that HA has begun, and how we assume that it ends. */
export interface PendingMigration {
  sid: string
  /** Undefined if the model comes from HA's status list alone, which doesn't name the target. */
  target: string | undefined
  /** A guest whose migration `fails` also fails to migrate to any other node. */
  result: 'succeeds' | 'fails'
  /** A `fast` attempt ends before the manager's next decision, and a `slow` one only after all the others. */
  pace: 'fast' | 'slow'
}

const endings = [
  { result: 'fails', pace: 'slow' },
  { result: 'fails', pace: 'fast' },
  { result: 'succeeds', pace: 'slow' },
  { result: 'succeeds', pace: 'fast' },
] as const

/** The most migrations whose endings we combine. Each further one would make a prediction four times as slow. */
const maxCombinedMigrations = 2

export interface MigrationCases {
  /** Each case has one entry for each migration. Without migrations, there is one empty case. */
  cases: PendingMigration[][]
  /** Whether `cases` has every combination. Otherwise all the migrations of a case end in the same way. */
  isComplete: boolean
}

/** Returns the cases to simulate for the loss of a node. Migrations from that node end with it, and are left out. */
export function listMigrationCases({ nodes, managed }: ClusterModel, lostNode: string): MigrationCases {
  const isRemaining = (node: string | undefined): boolean =>
    node !== lostNode && nodes.some(({ name, online }) => name === node && online)

  const migrations = managed.flatMap(({ sid, wanted, state, node, target }) => {
    const isMigrating = isHaMoving(state) && isStartedState(wanted) && target !== node
    return isMigrating && isRemaining(node) ? [{ sid, target }] : []
  })

  if (migrations.length > maxCombinedMigrations) {
    const cases = endings.map((ending) => migrations.map((migration) => ({ ...migration, ...ending })))
    return { cases, isComplete: false }
  }

  let cases: PendingMigration[][] = [[]]
  for (const migration of migrations) {
    cases = cases.flatMap((earlier) => endings.map((ending) => [...earlier, { ...migration, ...ending }]))
  }
  return { cases, isComplete: true }
}

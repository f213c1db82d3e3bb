/**
 * Plans and carries out `vm set pool:NAME`, which moves a guest into a pool, to another one or out of its own.
 *
 * A guest's pool decides who may see and operate it, both in Quorum and in Proxmox. So only an admin of the whole
 * cluster may change it. Anybody else could gain rights by moving a guest to a pool where they have a higher role.
 *
 * Proxmox requires `Pool.Allocate` on the old and the new pool, and `VM.Allocate` on the guest (`update_pool` in
 * PVE/API2/Pool.pm).
 */
import { z } from 'zod'
import type { CommonPlanContext } from '../../../core/command.ts'
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { requireWholeLists } from '../../../core/evidence/hidden-lists.ts'
import { defineTexts } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Permission } from '../../../core/permissions.ts'
import { shellLine } from '../../../core/shell.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { isVersionAtLeast } from '../../../proxmox/replies/cluster.ts'
import type { GuestId, WithSteps } from '../guest-job.ts'

/** The guest's old and new pool. An omitted one means that it is in no pool. */
export const PoolMove = z.object({ from: z.string().optional(), to: z.string().optional() })
export type PoolMove = z.output<typeof PoolMove>

export const poolPermissions: readonly Permission[] = [
  { path: '/pool/{poolid}', privileges: ['Pool.Allocate'], isForAdmins: true },
  { path: '/vms/{vmid}', privileges: ['VM.Allocate'], isForAdmins: true },
]

export const poolPlanErrors = defineTexts({
  en: {
    'pool-move-outside-pools': {
      says: 'The pool decides who may use a guest. Ask an admin whose role is not limited to pools.',
      hint: 'help vm set',
    },
  },
  es: {
    'pool-move-outside-pools':
      'El pool decide quién puede usar un guest. Pídeselo a un admin cuyo rol no esté limitado a pools.',
  },
})
const planError = createErrorFactory(poolPlanErrors.en)

export const poolJobErrors = defineTexts({
  en: {
    'pool-privilege': {
      says: "Quorum's token lacks Pool.Allocate on {path}, so it cannot change the pool.",
      hint: 'As root on a node, run `pveum role modify Quorum --append 1 --privs Pool.Allocate`. Then try again.',
    },
  },
  es: {
    'pool-privilege': {
      says: 'Al token de Quorum le falta Pool.Allocate en {path}, así que no puede cambiar el pool.',
      hint: 'Como root en un nodo, ejecuta `pveum role modify Quorum --append 1 --privs Pool.Allocate`. Luego reintenta.',
    },
  },
})
const jobError = createErrorFactory(poolJobErrors.en)

/**
 * Returns the move to the typed pool or to `none`, or `undefined` if the guest is already there. The caller must set
 * `needs: 'admin'` in a plan with a move.
 * @throws UserError `pool-move-outside-pools`, `list-hidden`, `missing-pool`
 */
export async function planPoolMove(
  { proxmox, caller, signal }: CommonPlanContext,
  { pool: from }: Guest,
  typed: string,
): Promise<PoolMove | undefined> {
  const to = typed === 'none' ? undefined : typed
  if (to !== undefined && to === from) return undefined

  // Refuse before any read, so that the answer doesn't tell which other pools exist.
  if (caller.pools !== undefined) throw planError('pool-move-outside-pools')
  // Without `Pool.Audit`, Proxmox lists a pool's members as if they were in no pool.
  await requireWholeLists(proxmox, ['pools'], signal)
  if (to === undefined) return from === undefined ? undefined : { from }

  const pools = await proxmox.pools({ signal })
  if (!pools.includes(to)) throw new UserError('missing-pool', { pool: to })
  return { from, to }
}

export const describePoolMove = ({ from = '-', to = '-' }: PoolMove): Field => ({
  name: 'Pool',
  value: `${from} → ${to}`,
})

/** Returns the equivalent shell commands, in a form that every version of Proxmox VE accepts. */
export function listPoolShellLines(vmid: number, { from, to }: PoolMove): string[] {
  const lines: string[] = []
  if (from !== undefined) lines.push(shellLine`pveum pool modify ${from} --vms ${vmid} --delete 1`)
  if (to !== undefined) lines.push(shellLine`pveum pool modify ${to} --vms ${vmid}`)
  return lines
}

type JobContext = WithSteps<'pool', GuestId>

/**
 * Moves the guest, in one request where Proxmox can. Before version 8.1, the guest has to leave its old pool first.
 * @throws UserError `pool-privilege`
 */
export async function moveToPool(context: JobContext, { from, to }: PoolMove): Promise<void> {
  const { payload, proxmox, step } = context
  const { version } = await proxmox.capabilities()
  const canMoveAtOnce = isVersionAtLeast(version, { major: 8, minor: 1 })

  const changeMembers = (key: 'leave' | 'enter', poolid: string, params: Params): Promise<unknown> => {
    const update = canMoveAtOnce ? proxmox.updatePool : proxmox.updatePoolByPath
    const isDone = async (): Promise<boolean> => {
      const isMember = (await readPool(context)) === poolid
      return key === 'enter' ? isMember : !isMember
    }
    const send = () => update(poolid, { vms: String(payload.vmid), ...params })
    return step.change('pool', { call: 'PUT /pools', id: poolid, isDone, send }, key).catch(explainMissingPrivilege)
  }

  const mustLeaveFirst = from !== undefined && (to === undefined || !canMoveAtOnce)
  if (mustLeaveFirst) await changeMembers('leave', from, { delete: true })
  if (to !== undefined) await changeMembers('enter', to, canMoveAtOnce ? { 'allow-move': true } : {})
}

/** Rethrows the error, with advice for a token whose role was created without `Pool.Allocate`. */
function explainMissingPrivilege(error: unknown): never {
  const cause = error instanceof UserError ? error.cause : error
  const path = cause instanceof PveError ? /\(([^\s(]+), Pool\.Allocate\)/.exec(cause.text)?.[1] : undefined
  throw path === undefined ? error : jobError('pool-privilege', { path })
}

/**
 * Reads the guest's pool back.
 * @throws UserError `not-there-after`, `list-hidden`
 */
export async function checkPool(context: JobContext, { to }: PoolMove): Promise<void> {
  // "No pool" is also what a token without `Pool.Audit` sees.
  if (to === undefined) await requireWholeLists(context.proxmox, ['pools'])
  if ((await readPool(context)) !== to) throw new UserError('not-there-after', { what: `Pool: ${to ?? '-'}` })
}

async function readPool({ payload, proxmox }: JobContext): Promise<string | undefined> {
  return (await proxmox.resources()).guests.find(({ vmid }) => vmid === payload.vmid)?.pool
}

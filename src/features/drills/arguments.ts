/**
 * The arguments that all commands share which plan a drill, and their conversion into a checked plan.
 *
 * Guests outside HA simply go down, so each must be named in `accept:`. For example, `pve1 kind:power accept:db` cuts
 * the power of pve1 and accepts that `db` is down meanwhile.
 */

import { readPlacementAhead } from '../../cluster/guests/prediction.ts'
import { type DrillKind, drillKinds } from '../../cluster/ha/prediction/impact.ts'
import { findStorage } from '../../cluster/storage/find-storage.ts'
import type { CommandStrings, PlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findNode } from '../../core/guests/find.ts'
import { defineTexts } from '../../core/language.ts'
import { arg } from '../../core/values/args.ts'
import type { DrillOrder } from './order.ts'
import { findOtherNode, planDrill, readDrillFacts } from './predict.ts'

/** A question with more guests that stay down would not be read, so Quorum proposes no longer `accept:`. */
export const maxGuestsToAccept = 5

export const drillArguments = {
  node: arg.node(),
  kind: arg.choice(drillKinds).prefault('shutdown'),
  storage: arg.storage().optional(),
  accept: arg.text({ lists: 'guestsWithoutHa' }).optional(),
  expect: arg.choice(['moves', 'nothing']).prefault('moves'),
}

export const drillArgumentTexts = defineTexts({
  en: {
    node: 'The node that fails',
    kind: 'How it fails',
    storage: 'The storage that it loses (kind:storage)',
    accept: 'Guests not managed by HA that may go down too',
    expect: 'Whether HA should move something',
  },
  es: {
    node: 'El nodo que falla',
    kind: 'Cómo falla',
    storage: 'El almacenamiento que pierde (kind:storage)',
    accept: 'Guests sin HA que también pueden apagarse',
    expect: 'Si HA debe mover algo',
  },
})

/** `kind:storage` needs the argument `storage`; the other kinds do not take it. */
export const requiredArguments = ({ kind }: Readonly<Record<string, string>>) =>
  kind === 'storage' ? { required: ['storage'] as const, hidden: [] } : { required: [], hidden: ['storage'] as const }

interface TypedDrill {
  node: string
  kind: DrillKind
  storage?: string | undefined
  accept?: string | undefined
  expect: 'moves' | 'nothing'
}

/**
 * Reads the cluster and plans the drill that a person has typed. The order has the node and the storage as the cluster
 * spells them. `otherNode` does not fail in the drill.
 * @throws UserError `unknown-node`, `node-offline`, `no-storage`, `no-storage-near`, `storage-of-kind`
 */
export async function planTypedDrill(
  { kind, storage, accept = '', expect, ...typed }: TypedDrill,
  { proxmox, services, cluster, signal }: Omit<PlanContext<unknown, CommandStrings>, 'args' | 'translate'>,
) {
  readPlacementAhead(proxmox, signal)
  const { nodes } = await proxmox.resources({ signal })
  const node = findNode(nodes, typed.node, cluster).name
  if (storage !== undefined && kind !== 'storage') throw new UserError('storage-of-kind', { node, kind, storage })

  const order: DrillOrder = {
    node,
    kind,
    accept: accept.split(/[\s,;]+/).filter(Boolean),
    expectsNothing: expect === 'nothing',
  }
  if (kind === 'storage') {
    const sections = await proxmox.storageConfig({ signal })
    order.storage = findStorage(sections, storage ?? '', cluster).storage
  }

  const facts = await readDrillFacts(proxmox, { ...order, services, cluster, signal })
  const { storages } = facts.look
  return { order, plan: planDrill(facts, order), otherNode: findOtherNode(nodes, node), storages }
}

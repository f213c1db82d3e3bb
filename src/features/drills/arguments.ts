/**
 * The arguments shared by `drill plan`, `drill run` and `drill schedule`, and their conversion into a plan with safety
 * checks. A drill makes a node fail on purpose to test whether HA recovers its guests.
 *
 * Guests that HA doesn't manage simply go down, so the user must list each of them in `accept:`. For example,
 * `pve1 kind:power accept:db` cuts the power of pve1 and accepts that `db` is down in the meantime.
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

/** The most guests that Quorum suggests for `accept:`. Users would confirm a longer list without reading it. */
export const maxGuestsToAccept = 5

export const drillArguments = {
  node: arg.node(),
  kind: arg.choice(drillKinds).prefault('shutdown'),
  storage: arg.storage().optional(),
  // `lists` makes a form offer the guests without HA as a multiple-choice field.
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

/** Returns which form fields depend on the kind: `storage` is required for `kind:storage`, and hidden otherwise. */
export const requiredArguments = ({ kind }: Readonly<Record<string, string>>) =>
  kind === 'storage' ? { required: ['storage'] as const, hidden: [] } : { required: [], hidden: ['storage'] as const }

interface DrillArguments {
  node: string
  kind: DrillKind
  storage?: string | undefined
  accept?: string | undefined
  expect: 'moves' | 'nothing'
}

/**
 * Reads the cluster and plans the drill that the user typed. The returned `order` (the validated request) spells the
 * node and storage names as the cluster does. `otherNode` is an online node that the drill leaves alone, if there is
 * one.
 *
 * @throws UserError `unknown-node`, `node-offline`, `no-storage`, `no-storage-near`, `storage-of-kind`
 */
export async function planTypedDrill(
  { kind, storage, accept = '', expect, ...typed }: DrillArguments,
  { proxmox, services, cluster, signal }: Omit<PlanContext<unknown, CommandStrings>, 'args' | 'translate'>,
) {
  // Prefetch the data that the prediction needs while we look up the node.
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
  // `look` is the cluster state that the prediction is based on.
  const { storages } = facts.look
  return { order, plan: planDrill(facts, order), otherNode: findOtherNode(nodes, node), storages }
}

/**
 * The worker for `storage add`. It adds a storage to the cluster and then checks that it's available on every node,
 * since Proxmox itself only checks one.
 *
 * If the storage needs a password or Ceph key, the user enters it outside the chat. Creating an LVM storage on a LUN (a
 * disk on an iSCSI server) can wipe that LUN, so we inspect it again right before sending the request.
 *
 * Every attempt checks whether the storage already exists. After a crash, the job therefore only asks for the secret
 * and sends the request if the storage is still missing.
 */

import { z } from 'zod'
import { refuseAttachedLun } from '../../src/cluster/guests/lun-users.ts'
import { isStorageThere } from '../../src/cluster/storage/find-storage.ts'
import { inspectLun, type Lun, paramsForLun } from '../../src/cluster/storage/lun.ts'
import { storageTypes } from '../../src/cluster/storage/storage-params.ts'
import { checkEveryNode } from '../../src/cluster/storage/storage-reach.ts'
import { findMissingShare, refuseMissing } from '../../src/cluster/storage/storage-scans.ts'
import { createErrorFactory, UserError } from '../../src/core/errors.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import type { Secret } from '../../src/core/secret.ts'
import { defineStep } from '../../src/core/steps.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { PveError } from '../../src/proxmox/errors/errors.ts'
import { readStorageAddStage } from '../../src/proxmox/errors/faults.ts'
import { text } from './storage-add.text.ts'

const lunError = createErrorFactory(text.en.errors)

/**
 * Something that a failed request did anyway: it wrote to the LUN, or left a share mounted. We can't detect this from
 * the cluster later, so the job stores it.
 */
type SideEffect = 'overwritten' | 'perhapsOverwritten' | 'mounted'
/** Stores the side effect for `leftovers`. */
const rememberSideEffect = defineStep('add', 'side-effect').returning<SideEffect>()

const StoragePayload = z.object({
  id: z.string(),
  type: z.enum(storageTypes),
  params: z.record(z.string(), z.union([z.string(), z.boolean()])),
  /** The kind of secret to ask the user for, if the storage needs one. */
  secret: z.enum(['password', 'keyring']).optional(),
  /**
   * The LUN as it was when the job was planned. `holds` is `ours` if it has the volume group and will be kept, or
   * `unproved` if it may hold other data and will be erased. If `size` is missing, the LUN wasn't visible yet, and
   * `holds` reflects what the requester agreed to.
   */
  lun: z.object({ volid: z.string(), size: z.number().optional(), holds: z.enum(['ours', 'unproved']) }).optional(),
  node: z.string(),
})

type Context = RunContext<z.output<typeof StoragePayload>, typeof text.en>

export default defineWorker({
  payload: StoragePayload,
  permissions: [
    readPermissions.storages,
    readPermissions.cluster,
    { path: '/storage', privileges: ['Datastore.Allocate'] },
  ],
  needsPerson: ({ secret }) => secret !== undefined,
  locks: () => ['storage'],
  text,
  steps: ['look', 'secret', 'add', 'reach'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { id, lun, node } = payload

    const exists = () => isStorageThere(proxmox, payload)
    const isMissing = !(await exists())
    // Check that the export, iSCSI target, volume group or pool exists before we ask for a secret.
    if (isMissing) await step.run('look', () => refuseMissing(proxmox, payload))
    const secret = isMissing ? await askForSecret(context) : undefined

    // Don't store this check as a step, so that the LUN is inspected again after a crash.
    const vg = String(payload.params.vgname)
    const currentLun = lun && isMissing ? await inspectPlannedLun(proxmox, { id, lun, vg, node }) : undefined

    const send = () => createStorage(context, currentLun, secret)
    await step.change('add', { call: 'POST /storage', id, isDone: exists, send })
    return step.verify('reach', () => checkStorage(context, currentLun))
  },
  async leftovers({ payload: { id, node, params }, results, translate }) {
    const sideEffect = results.get(rememberSideEffect)
    return sideEffect ? [translate(sideEffect, { id, node, base: String(params.base) })] : []
  },
})

/** Returns the name of the account that the password or Ceph key belongs to. */
const getUser = ({ params }: Context['payload']): string => String(params.username ?? params['fs-name'] ?? 'admin')

/** Asks the user for the storage's password or Ceph key, if it needs one. */
async function askForSecret({ payload, step, translate }: Context): Promise<Secret | undefined> {
  const { id, secret: kind } = payload
  if (kind === undefined) return undefined

  const label = translate(kind, { who: getUser(payload), id })
  return step.askForSecret('secret', { purpose: `storage-${kind}`, label })
}

/** Sends the request. If it fails, stores what it did anyway. */
async function createStorage(context: Context, lun: Lun | undefined, secret: Secret | undefined): Promise<void> {
  const { payload, proxmox, step } = context
  const request = {
    storage: payload.id,
    type: payload.type,
    ...paramsForLun(payload.params, lun),
    ...secretParams(payload, getUser(payload), secret),
  }

  try {
    await proxmox.createStorage(request, { prefer: payload.node })
  } catch (error) {
    const sideEffect = findSideEffect(error, lun)
    if (sideEffect) await step.run(rememberSideEffect, async () => sideEffect)
    // If a CIFS share turns out not to exist, report that instead of Proxmox's error.
    throw (await findMissingShare(proxmox, payload)) ?? error
  }
}

/** Reports which nodes can use the storage, and whether an existing volume group was kept. */
async function checkStorage(context: Context, lun: Lun | undefined): Promise<OutcomeWith<'id' | 'nodes'>> {
  const { id, params } = context.payload

  const { summary, fields, warnings } = await checkEveryNode(id, context)
  if (lun?.holds === 'ours') {
    const values = { lun: lun.volid, size: formatSize(lun.size), vg: String(params.vgname) }
    fields.push({ name: 'LUN', value: interpolate(context.strings.storage.groupKept, values) })
  }
  return { values: { id, nodes: summary }, fields, warnings }
}

/**
 * Works out from a failed request's error message what Proxmox had already done, if anything. Proxmox mounts a share
 * before it creates directories on it, and clears a LUN's first sector before it runs `pvcreate` and `vgcreate`.
 */
function findSideEffect(error: unknown, lun: Lun | undefined): SideEffect | undefined {
  if (!(error instanceof PveError) || error.status !== 500) return undefined

  const stage = readStorageAddStage(error)
  if (stage === 'after-mount') return 'mounted'
  if (lun?.holds !== 'unproved' || stage === 'before-lun-write') return undefined
  return stage === 'after-lun-write' ? 'overwritten' : 'perhapsOverwritten'
}

interface PlannedVolumeGroup {
  id: string
  lun: { volid: string; size?: number | undefined; holds: Lun['holds'] }
  vg: string
  node: string
}

/**
 * Returns the LUN's current state. Throws if using it would erase data that the user hasn't agreed to lose, for example
 * because the LUN has changed since the job was planned.
 */
async function inspectPlannedLun(proxmox: ProxmoxWriterPort, { id, lun, vg, node }: PlannedVolumeGroup): Promise<Lun> {
  const current = await inspectLun({ proxmox, volumes: proxmox }, { base: lun.volid, vg, node })
  const values = { base: lun.volid, size: formatSize(current.size) }

  // `unproved` means that the LUN would be erased. A different size suggests that it is no longer the same disk.
  const wasVisible = lun.size !== undefined
  const wipesWithoutConsent = current.holds === 'unproved' && lun.holds !== 'unproved'
  const wipesDifferentSize = current.holds === 'unproved' && current.size !== lun.size
  if (wasVisible && (wipesWithoutConsent || wipesDifferentSize)) throw lunError('lun-changed', values)
  if (wipesWithoutConsent) {
    throw new UserError('lun-not-proved', { ...values, line: `storage add ${id} type:lvm vg:${vg} base:${lun.volid}` })
  }

  if (current.holds === 'unproved') await refuseAttachedLun(proxmox, lun.volid)
  return current
}

/**
 * Returns the request parameter for the secret. Proxmox expects a keyring file for RBD, but only the key for CephFS.
 */
function secretParams(
  { secret, type }: { secret?: 'password' | 'keyring' | undefined; type: string },
  user: string,
  secretValue: Secret | undefined,
): Record<string, string> {
  if (secret === undefined || secretValue === undefined) return {}
  if (secret === 'keyring' && type === 'rbd') return { keyring: `[client.${user}]\n\tkey = ${secretValue.reveal()}\n` }
  return { [secret]: secretValue.reveal() }
}

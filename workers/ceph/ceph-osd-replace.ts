/**
 * The worker for `ceph osd replace`, which replaces the disk of an OSD (the Ceph daemon that stores data on one disk).
 *
 * By default, the job does the following:
 * 1. Marks the old OSD out, and waits for Ceph to move its data elsewhere.
 * 2. Stops and destroys the old OSD.
 * 3. Creates an OSD on the new disk.
 * 4. Waits until all data is fully replicated again.
 *
 * The `add-first` method creates the new OSD first, and `fewer-copies` skips the wait in step 1. If we don't have
 * root's password, the user is asked to paste the commands that need it.
 *
 * After a crash, an unfinished wait starts over, and a new disk that was already detected stays selected. Ceph reuses
 * the ID of a destroyed OSD, so only the stored `destroy` step distinguishes the old OSD from its replacement. If the
 * job fails before that step, `cleanUp` puts the old OSD back into service, provided that it was working.
 */

import { z } from 'zod'
import { describeRedundancy } from '../../src/cluster/ceph/redundancy.ts'
import { Replacement, swapCardName } from '../../src/cluster/ceph/replace/replacement.ts'
import { readOsdFacts } from '../../src/cluster/ceph/replace/safety.ts'
import {
  addOsd,
  destroyOsd,
  markOut,
  restoreOsd,
  stopOsd,
  waitForNewDisk,
  waitUntilDrained,
  waitUntilWhole,
} from '../../src/cluster/ceph/replace/steps.ts'
import { type ChosenDisk, describeDisk } from '../../src/cluster/ceph/setup/disks.ts'
import { createOsdPermission } from '../../src/cluster/ceph/setup/osds.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker, type RunContext } from '../../src/core/worker.ts'
import { text } from './ceph-osd-replace.text.ts'

const ReplacePayload = Replacement.extend({ hasRoot: z.boolean() })

type Context = RunContext<z.output<typeof ReplacePayload>, typeof text.en>

export default defineWorker({
  payload: ReplacePayload,
  permissions: [
    createOsdPermission,
    readPermissions.guests,
    { rootOnly: 'DELETE /nodes/{node}/ceph/osd/{osdid}' },
    { path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] },
  ],
  // With `hasRoot`, the job logs in as root itself. It still needs a user if the new disk has yet to be inserted, or to
  // paste the command that moves the new OSD into a `customBucket` (its place in Ceph's CRUSH hierarchy).
  needsRoot: ({ hasRoot }) => hasRoot,
  needsPerson: ({ hasRoot, customBucket, newDisk }) =>
    !hasRoot || customBucket !== undefined || newDisk === 'to-be-inserted',
  interruptible: true,
  locks: () => ['ceph'],
  onCancel: 'finish-task',
  text,
  steps: ['addFirst', 'out', 'drain', 'stop', 'destroy', 'insert', 'osd', 'place', 'recover'],
  async run(context) {
    const { payload, step, addCardFields } = context
    const { osdId, node, method } = payload

    if (method === 'add-first') await addNewDisk(context, 'addFirst')
    await markOut(context)
    if (method !== 'fewer-copies') await step.run('drain', () => waitUntilDrained(context))
    await step.run('stop', () => stopOsd(context))
    await destroyOsd(context)
    await addCardFields(describeOldDisk(context))
    if (method !== 'add-first') await addNewDisk(context, 'osd')

    const redundancy = await step.verify('recover', () => waitUntilWhole(context))
    return step.finish(redundancy, { values: { osdId, node } })
  },
  async cleanUp(context, upids, results) {
    const hasBegun = results.has('out') || context.job.mayHaveSentWrite
    const isDestroyed = results.has('destroy') || upids.some((upid) => upid.includes(':cephdestroyosd:'))
    if (context.payload.wasWorking && hasBegun && !isDestroyed) await restoreOsd(context)
  },
  async leftovers({ payload: { node, osdId }, proxmox, job, results, translate, strings }) {
    const facts = await readOsdFacts(proxmox, node)
    if (!facts) return [strings.errors['ceph-not-answering'].says]

    const redundancy = describeRedundancy(facts.status, job.language)
    const osd = facts.osds.find(({ id }) => id === osdId)
    // Once the old OSD is destroyed, an OSD with the same ID is a new one, because Ceph reuses IDs.
    if (!osd || results.has('destroy')) return [translate('destroyed', { osdId }), redundancy]

    const oldOsdLine = translate('kept', { osdId, up: osd.isUp ? 'up' : 'down', in: osd.isIn ? 'in' : 'out' })
    return results.has('addFirst') ? [oldOsdLine, translate('added'), redundancy] : [oldOsdLine, redundancy]
  },
})

/** Returns the note that the old disk can be taken out. Only show it once the old OSD has been destroyed. */
function describeOldDisk({ payload: { oldDisk }, translate }: Context): Field[] {
  if (oldDisk === 'not-detected') return []
  return [{ name: translate('oldDisk'), value: translate('takeOut', { disk: describeDisk(oldDisk) }) }]
}

/** Creates an OSD on the new disk, first waiting for the user to insert the disk if necessary. */
async function addNewDisk(context: Context, stepName: 'addFirst' | 'osd'): Promise<void> {
  const { payload, step, addCardFields, translate } = context
  const { newDisk } = payload

  const disk = newDisk === 'to-be-inserted' ? await step.run('insert', () => askForDisk(context)) : newDisk
  await addCardFields([{ name: translate('newDisk'), value: describeDisk(disk) }])
  await addOsd(context, stepName, disk)
}

/** Asks the user in the job's thread to insert the new disk, and returns the disk once it is detected. */
async function askForDisk(context: Context): Promise<ChosenDisk> {
  const { payload, postInThread, translate } = context
  const { osdId, node, minSizeBytes, deviceClass } = payload

  const sentences = [translate('swapHow', { size: formatSize(minSizeBytes) })]
  if (deviceClass) sentences.push(translate('swapClass', { deviceClass: deviceClass.name }))
  await postInThread(swapCardName, {
    title: translate('swap', { osdId, node }),
    state: 'waiting',
    text: sentences.join(' '),
    fields: describeOldDisk(context),
  })

  const disk = await waitForNewDisk(context)
  await postInThread(swapCardName, { title: translate('found', { node, disk: describeDisk(disk) }), state: 'ok' })
  return disk
}

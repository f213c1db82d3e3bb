/**
 * The `vm delete` command, which deletes a stopped guest and its disks. We reject a template if linked clones still
 * need its disks.
 *
 * Proxmox only deletes the volumes that the guest owns. Other guests' volumes and paths on the node are kept, so we
 * list them separately. workers/guests/guest-delete.ts refuses to proceed if the guest is running, or if its
 * configuration has changed since the confirmation.
 */

import { z } from 'zod'
import type { Drive, VolumeDrive } from '../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { readOwnership } from '../../src/cluster/guests/disks/disk-facts.ts'
import { describeDrive } from '../../src/cluster/guests/disks/disks.ts'
import { readLinkedClones } from '../../src/cluster/guests/disks/linked-clones.ts'
import { listOwnVolumes, listVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import {
  type GuestFacts,
  getConfirmedState,
  guestTitle,
  readGuest,
  refuseLocked,
} from '../../src/cluster/guests/guest.ts'
import { defineCommand, findItemToDelete, planJob } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import guestDelete from '../../workers/guests/guest-delete.ts'
import { examples, phrases, text } from './delete.text.ts'

const deletionError = createErrorFactory(text.en.errors)

export default defineCommand({
  role: 'operator',
  risk: 'destroys',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [guestDelete],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
    const { labels } = strings
    // Start the request that the guard needs below, so that it runs while we look up the guest.
    proxmox.memo?.readAhead(proxmox.permissions({ signal }))
    const facts = await findItemToDelete(context, ['unknown-guest'], () =>
      readGuest(proxmox, args.guest, cluster, signal),
    )
    const { guest, state, config, tool, called } = facts
    const { name, vmid, node, kind } = guest

    if (state.haManaged) throw userError('under-ha', { name, vmid, state: guest.haState ?? state.status })
    if (state.status !== 'stopped') throw userError('is-running', { name, called })
    const { isProtected, hostPaths } = parseConfig(config)
    if (isProtected) throw userError('is-protected', { name, vmid, tool })
    refuseLocked(facts)
    const unreadStorages = guest.template ? await refuseIfLinkedClones(services.volumes(cluster), facts, signal) : []

    // Sort the volumes into `own` (deleted), `foreign` (kept) and `unknown`.
    const volumes = listVolumes(config)
    const ownerships = await requestEach(volumes, (volume) => readOwnership(context, guest, volume))
    const selectVolumes = (ownership: (typeof ownerships)[number]): VolumeDrive[] =>
      volumes.filter((_, i) => ownerships[i] === ownership)

    const plan = planJob(guestDelete.job({ vmid, kind, name, digest: config.digest }), {
      title: translate('title', { guest: guestTitle(guest) }),
      running: translate('running', { guest: guestTitle(guest) }),
      node,
      fields: [
        { name: labels.node, value: node },
        { name: translate('disks'), value: listDrives(selectVolumes('own')) || translate('noDisks') },
        ...optionalField(translate('ownerUnknown'), listDrives(selectVolumes('unknown'))),
        ...optionalField(translate('kept'), listDrives([...selectVolumes('foreign'), ...hostPaths])),
      ],
      warnings: [
        translate('forGood'),
        translate('settings'),
        ...unreadStorages.map((storage) => translate('clonesUnknown', { storage })),
      ],
      explain: {
        shell: [`${tool} destroy ${vmid} --purge 1   # ${node}`],
        clicks: [
          translate('clickSelect', { vmid, name, node }),
          translate('clickMore'),
          translate('clickConfirm', { vmid }),
        ],
      },
      state: getConfirmedState(facts),
      // Any edit to the configuration stops a scheduled deletion, because even a new note or snapshot may be a reason
      // to keep the guest.
      essentialState: { ...getConfirmedState(facts), digest: null, settings: { ...config, digest: null }, vmid },
    })
    return withEraseGuard(context, facts, listOwnVolumes(guest, config), plan)
  },
})

const listDrives = (drives: readonly Drive[]): string => drives.map(describeDrive).join('\n')

/**
 * Throws if linked clones depend on this template.
 * @returns the storages that we couldn't read
 */
async function refuseIfLinkedClones(
  proxmox: Pick<Proxmox, 'storageContents'>,
  { guest, config }: GuestFacts,
  signal: AbortSignal,
): Promise<string[]> {
  const { vmids, unreadStorages } = await readLinkedClones(proxmox, guest, parseConfig(config).disks, signal)
  const [first] = vmids
  if (first === undefined) return unreadStorages
  throw deletionError('has-clones', { clones: vmids.join(', '), first })
}

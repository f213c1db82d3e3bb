/**
 * Creates a VM from a template: clones it, applies the VM's own settings, grows its disk and optionally starts it.
 *
 * A clone has the settings of its template, so they are changed in a second request, which holds only those that
 * differ.
 *
 * After a crash the job keeps its VMID, finds its tasks again, and sends only settings that are still missing. A
 * person's retry of a failed job also continues with the existing clone, which has the job's id in its description.
 */
import { parseList, parseOptions, printOptions } from '../../src/cluster/guests/config/grammar.ts'
import { cloneGuest, clonePermissions } from '../../src/cluster/guests/create/clone-guest.ts'
import { hasCreatedGuest, hasGuestOfEarlierRun, resumeOrCreate } from '../../src/cluster/guests/create/create-guest.ts'
import {
  describeMissingStart,
  describeStartedGuest,
  startNewGuest,
  waitForAddress,
} from '../../src/cluster/guests/create/first-start.ts'
import { TemplateOrder } from '../../src/cluster/guests/create/from-template.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { configPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import type { GuestConfig } from '../../src/proxmox/port.ts'

/** The first iteration of the step `configure` is the change itself. */
const readBackIteration = 2

export default defineWorker({
  payload: TemplateOrder,
  permissions: [
    ...clonePermissions,
    ...configPermissions,
    guestAgentPermission,
    { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit', 'VM.PowerMgmt'] },
  ],
  locks: listNamingLocks,
  hasActed: hasCreatedGuest,
  canResume: hasGuestOfEarlierRun,
  text: {
    en: {
      steps: {
        find: 'Find the template',
        choose: 'Choose a VMID',
        clone: 'Clone the disks',
        check: 'Check the new VM',
        configure: 'Apply the settings',
        resize: 'Grow the disk',
        start: 'Start it',
        address: 'Wait for its IP address',
      },
      done: '{guest} created on {node}',
    },
    es: {
      steps: {
        find: 'Buscar la plantilla',
        choose: 'Elegir un VMID',
        clone: 'Clonar los discos',
        check: 'Comprobar la VM nueva',
        configure: 'Aplicar los ajustes',
        resize: 'Ampliar el disco',
        start: 'Iniciar',
        address: 'Esperar su dirección IP',
      },
      done: '{guest} creada en {node}',
    },
  },
  async run(context) {
    const { payload, proxmox, runStep, applyOnce, strings } = context
    const { name, user } = payload

    const guest = await resumeOrCreate(context, () => cloneGuest(context))
    const { vmid, node } = guest
    const values = { guest: guestTitle({ ...guest, name }), node }

    const fields = await scheduleExpiry(context, { ...guest, name })
    await configure()
    if (payload.resize) await growDisk(context, guest, payload.resize)
    if (!payload.start)
      return { verified: known(guest), values, fields, actions: [guestButton('vm start', vmid, strings)] }

    await startNewGuest(context, guest)
    return runStep('address', async () => {
      let { address } = payload
      if (payload.hasAgent) address ??= await waitForAddress(context, guest)
      const started = await describeStartedGuest(context, guest, { address, user })
      return {
        ...started,
        values,
        fields: [...fields, ...started.fields],
        actions: [guestButton('vm show', vmid, strings)],
      }
    })

    async function configure(): Promise<void> {
      const readMissing = async (): Promise<Record<string, string>> =>
        findMissingSettings(payload, await proxmox.guestConfig(guest))

      await applyOnce('configure', {
        call: 'PUT /nodes/{node}/qemu/{vmid}/config',
        id: String(vmid),
        isDone: async () => Object.keys(await readMissing()).length === 0,
        send: async () => proxmox.updateGuest(guest, await readMissing()),
      })

      const missingKeys = await runStep('configure', async () => Object.keys(await readMissing()), readBackIteration)
      if (missingKeys.length > 0) throw new UserError('not-there-after', { what: missingKeys.join(', ') })
    }
  },
  leftovers: async (context) => [
    ...(await describeLeftGuests(context)),
    ...describeMissingStart(context.results, context.strings),
  ],
})

/** The settings of the order that the clone does not have yet. Its network card keeps the MAC address that the clone got. */
function findMissingSettings({ settings, nic }: TemplateOrder, config: GuestConfig): Record<string, string> {
  const wanted = { ...settings }
  if (nic) {
    const current = parseOptions(config[nic.key] ?? 'virtio')
    wanted[nic.key] = printOptions({ ...current, bridge: nic.bridge, tag: nic.vlan })
  }

  return Object.fromEntries(
    Object.entries(wanted).filter(([key, value]) => normalize(config[key]) !== normalize(value)),
  )
}

/** Proxmox sorts options and tags, and may write tags in lower case. */
const normalize = (value = ''): string => [...new Set(parseList(value.toLowerCase()))].sort().join()

/**
 * The worker of `vm create NAME template:T`: clones the template, applies the VM's own settings, grows its disk and, if
 * ordered, starts it and reports its IP address. Proxmox's clone call takes no hardware settings, so they follow in a
 * second request.
 *
 * After a crash the job keeps its VMID, finds its tasks again, and sends only settings that are still missing. A
 * person's retry of a failed job also continues with the existing clone, which has the job's id in its description.
 */
import { parseList, parseOptions, printOptions } from '../../src/cluster/guests/config/grammar.ts'
import { cloneGuest, clonePermissions } from '../../src/cluster/guests/create/clone-guest.ts'
import { describeStartedGuest, startNewGuest, waitForAddress } from '../../src/cluster/guests/create/first-start.ts'
import { TemplatePayload } from '../../src/cluster/guests/create/from-template.ts'
import { describeCreationLeftovers } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest, hasGuestOfEarlierRun, resumeOrCreate } from '../../src/cluster/guests/create/own-guest.ts'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { configPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission } from '../../src/cluster/guests/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker, type RunContext } from '../../src/core/worker.ts'
import type { GuestConfig, GuestRef } from '../../src/proxmox/port.ts'

/** Iteration 1 of `configure` is the write. Under that number, the read-back would get the write's stored result. */
const readBackIteration = 2

export default defineWorker({
  payload: TemplatePayload,
  permissions: [
    ...clonePermissions,
    ...configPermissions,
    guestAgentPermission,
    { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit', 'VM.PowerMgmt'] },
  ],
  // Locks the name too, or two simultaneous jobs could give it to two VMs without a warning.
  locks: listNamingLocks,
  // If the clone exists, these keep the plan: `hasActed` after Redis has lost the steps, `canResume` on `job retry`.
  // A new plan would take the clone for another VM of that name, or refuse its typed VMID as taken.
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
    const { payload, runStep, strings } = context
    const { name, user } = payload

    const guest = await resumeOrCreate(context, () => cloneGuest(context))
    // This comes first, so that Quorum asks whether a temporary VM is still needed even if a later step fails.
    const fields = await scheduleExpiry(context, { ...guest, name })
    await applySettings(context, guest)
    if (payload.resize) await growDisk(context, guest, payload.resize)

    const values = { guest: guestTitle({ ...guest, name }), node: guest.node }
    const actions = [guestButton(payload.start ? 'vm show' : 'vm start', guest.vmid, strings)]
    if (!payload.start) return { verified: known(guest), values, fields, actions }

    await startNewGuest(context, guest)
    return runStep('address', async () => {
      // A fixed address is in the payload. Only a guest agent can report one from DHCP, so without it a wait is useless.
      const address = payload.address ?? (payload.hasAgent ? await waitForAddress(context, guest) : undefined)
      // An address that is still missing after a minute is shown as unknown. A VM that has stopped again fails the job.
      const started = await describeStartedGuest(context, guest, { address, user })
      return { ...started, values, fields: [...fields, ...started.fields], actions }
    })
  },
  // A failed job does not delete its clone. Its card names what is left, so that nobody creates the VM a second time.
  leftovers: describeCreationLeftovers,
})

type Context = RunContext<TemplatePayload, { steps: { configure: string }; done: string }>

/** Sends the settings that differ from the template's. @throws UserError if Proxmox accepts them but does not show them */
async function applySettings({ payload, proxmox, applyOnce, runStep }: Context, guest: GuestRef): Promise<void> {
  const readMissing = async () => findMissingSettings(payload, await proxmox.guestConfig(guest))

  await applyOnce('configure', {
    call: 'PUT /nodes/{node}/qemu/{vmid}/config',
    id: String(guest.vmid),
    isDone: async () => Object.keys(await readMissing()).length === 0,
    send: async () => proxmox.updateGuest(guest, await readMissing()),
  })

  const missingKeys = await runStep('configure', async () => Object.keys(await readMissing()), readBackIteration)
  if (missingKeys.length > 0) throw new UserError('not-there-after', { what: missingKeys.join(', ') })
}

function findMissingSettings({ settings, nic }: TemplatePayload, config: GuestConfig): Record<string, string> {
  const wanted = { ...settings }
  if (nic) {
    // The adapter's other options are sent back unchanged. Without its MAC address, Proxmox would generate a new one.
    const current = parseOptions(config[nic.key] ?? 'virtio')
    wanted[nic.key] = printOptions({ ...current, bridge: nic.bridge, tag: nic.vlan })
  }

  const missing = Object.entries(wanted).filter(([key, value]) => normalize(config[key]) !== normalize(value))
  return Object.fromEntries(missing)
}

/** Proxmox sorts options and tags, and may lower their case. Compared as sent, a saved setting would count as missing. */
const normalize = (value = ''): string => [...new Set(parseList(value.toLowerCase()))].sort().join()

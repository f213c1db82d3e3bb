/**
 * The worker for `vm create NAME template:T`. It clones the template and applies the new VM's settings. If requested,
 * it also grows the disk, starts the VM and reports its IP address. Proxmox's clone call doesn't accept hardware
 * settings, so we send them in a second request.
 *
 * After a crash, the job reuses its VMID, finds its Proxmox tasks again, and only sends the settings that are still
 * missing. If a user retries a failed job, the retry also continues with the existing clone, which it recognizes by the
 * job ID in the clone's description.
 */
import { parseList, parseOptions, printOptions } from '../../src/cluster/guests/config/grammar.ts'
import { cloneGuest, clonePermissions } from '../../src/cluster/guests/create/clone-guest.ts'
import {
  describeStartedGuest,
  type GuestReport,
  readUnstartedState,
  startNewGuest,
  waitForAddress,
} from '../../src/cluster/guests/create/first-start.ts'
import { TemplatePayload } from '../../src/cluster/guests/create/from-template.ts'
import { describeCreationLeftovers } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { summarizeNewGuest } from '../../src/cluster/guests/create/new-guest-result.ts'
import { hasCreatedGuest, hasGuestOfEarlierRun, resumeOrCreate } from '../../src/cluster/guests/create/own-guest.ts'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { scheduleExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { configPermissions, guestButton } from '../../src/cluster/guests/guest-job.ts'
import { guestAgentPermission, printNewNic } from '../../src/cluster/guests/network.ts'
import { UserError } from '../../src/core/errors.ts'
import type { Field } from '../../src/core/message.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
import { text } from './vm-from-template.text.ts'

type Context = RunContext<TemplatePayload, typeof text.en>

export default defineWorker({
  payload: TemplatePayload,
  permissions: [
    ...clonePermissions,
    ...configPermissions,
    guestAgentPermission,
    { path: '/vms/{vmid}', privileges: ['VM.Config.Cloudinit', 'VM.PowerMgmt'] },
  ],
  // Lock the name as well. Otherwise two concurrent jobs could create VMs with the same name without any warning.
  locks: listNamingLocks,
  // Keep the original plan if the clone already exists. Planning again would mistake the clone for a different VM with
  // the same name, or reject the user's VMID as taken. `findsOwnChange` is checked if Redis has lost the job's steps,
  // and `canResume` on `job retry`.
  findsOwnChange: hasCreatedGuest,
  canResume: hasGuestOfEarlierRun,
  text,
  steps: ['find', 'choose', 'clone', 'check', 'configure', 'resize', 'start', 'address'],
  async run(context) {
    const { payload, step } = context

    const vm = await resumeOrCreate(context, () => cloneGuest(context))
    // Schedule the expiry first, so that Quorum asks whether a temporary VM is still needed even if a later step fails.
    const expiryFields = await scheduleExpiry(context, { ...vm, name: payload.name })
    await applySettings(context, vm)
    if (payload.resize) await growDisk(context, vm, payload.resize)

    const describe = () => describeVm(context, vm, expiryFields)
    const soFar = { fields: expiryFields }
    // `cloneGuest` has already run a `check` step, so this one needs a key of its own.
    if (!payload.start) return step.verify('check', describe, { key: 'result', soFar })

    await startNewGuest(context, vm)
    return step.verify('address', describe, { soFar })
  },
  // A failed job doesn't delete the clone. List what was left behind, so that the user doesn't create it a second time.
  leftovers: describeCreationLeftovers,
})

/**
 * Sends the settings that differ from the template's, then reads the configuration back to check them.
 * @throws UserError if Proxmox accepts the settings but they don't appear in the VM's configuration
 */
async function applySettings({ payload, proxmox, step }: Context, vm: GuestRef): Promise<void> {
  const readMissing = async () => findMissingSettings(payload, await proxmox.guestConfig(vm))
  const readMissingKeys = async () => Object.keys(await readMissing())

  await step.change('configure', {
    call: 'PUT /nodes/{node}/qemu/{vmid}/config',
    id: String(vm.vmid),
    isDone: async () => (await readMissingKeys()).length === 0,
    send: async () => proxmox.updateGuest(vm, await readMissing()),
  })

  const missingKeys = await step.run('configure', readMissingKeys, 'read-back')
  if (missingKeys.length > 0) throw new UserError('not-there-after', { what: missingKeys.join(', ') })
}

/** Returns the requested settings that the VM's current configuration doesn't match yet. */
function findMissingSettings({ settings, nic }: TemplatePayload, config: GuestConfig): Record<string, string> {
  const wanted = { ...settings }
  if (nic) {
    // Send the adapter's other options back unchanged. If we omitted its MAC address, Proxmox would generate a new one.
    const current = parseOptions(config[nic.key] ?? printNewNic('qemu', nic.key, config))
    wanted[nic.key] = printOptions({ ...current, bridge: nic.bridge, tag: nic.vlan })
  }

  const missing = Object.entries(wanted).filter(([key, value]) => normalize(config[key]) !== normalize(value))
  return Object.fromEntries(missing)
}

/**
 * Normalizes a setting's value for comparison. Proxmox sorts options and tags and may lowercase them, so comparing the
 * raw strings could make a saved setting look as if it were missing.
 */
function normalize(value = ''): string {
  const items = new Set(parseList(value.toLowerCase()))
  return [...items].sort().join()
}

/**
 * Reads the finished VM's state, and builds the job's result.
 * @throws UserError if the VM was started and has stopped again
 */
async function describeVm(
  context: Context,
  vm: GuestRef,
  expiryFields: Field[],
): Promise<OutcomeWith<'guest' | 'node'>> {
  const { payload, strings } = context

  const report = payload.start ? await reportStartedVm(context, vm) : await readUnstartedState(context, vm)
  return {
    values: { guest: guestTitle({ ...vm, name: payload.name }), node: vm.node },
    ...(await summarizeNewGuest(context, vm, [...expiryFields, ...report.fields])),
    warnings: report.warnings,
    actions: [guestButton(payload.start ? 'vm show' : 'vm start', vm.vmid, strings)],
  }
}

/** Reports the VM's status and how to log in. If it has no address after a minute, the address is shown as unknown. */
async function reportStartedVm(context: Context, vm: GuestRef): Promise<GuestReport> {
  const { address: staticAddress, hasAgent, user } = context.payload

  // Only a guest agent can report an address from DHCP, so don't wait for one if the VM has no agent.
  const needsToWait = staticAddress === undefined && hasAgent
  const address = needsToWait ? await waitForAddress(context, vm) : staticAddress
  return describeStartedGuest(context, vm, { address, user })
}

/**
 * The worker for `vm template`, which converts a stopped guest into a template for cloning new guests.
 *
 * For a VM, Proxmox returns a task, which the job finds again after a crash. For a container there is no task, so
 * `template: 1` in the configuration is the only sign that the request arrived. In both cases, the last step waits for
 * that value.
 */
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  guestButton,
  listGuestLocks,
  locateGuest,
  runTask,
  waitUntilListed,
} from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './guest-template.text.ts'

const conversionTimeoutMs = 120_000

type Context = RunContext<GuestId, typeof text.en>

export default defineWorker({
  payload: GuestId,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Allocate'] }],
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'convert', 'check'],
  async run(context) {
    const guest = await locateGuest(context)
    await convert(context, guest)
    return context.step.verify('check', () => waitForTemplate(context, guest))
  },
  leftovers: describeGuestNow,
})

async function convert(context: Context, guest: GuestRef): Promise<void> {
  const { proxmox, step } = context

  const send = () => proxmox.convertToTemplate(guest)
  if (guest.kind === 'qemu') {
    await runTask(context, 'convert', { guest, type: 'qmtemplate', send: async () => (await send())! })
  } else {
    await step.change('convert', {
      call: 'POST /nodes/{node}/lxc/{vmid}/template',
      id: String(guest.vmid),
      isDone: () => isTemplate(context, guest),
      send,
    })
  }
}

/** Waits for the configuration to show a template, and throws if it doesn't. */
async function waitForTemplate(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest'>> {
  const { payload, pollUntil, strings } = context

  const isConverted = await pollUntil(async () => (await isTemplate(context, guest)) || undefined, {
    intervalMs: 1000,
    timeoutMs: conversionTimeoutMs,
  })
  if (!isConverted) {
    throw new UserError('not-there-after', { what: `${guestTitle(payload)}: ${strings.guestStates.template}` })
  }
  // The cluster's guest list lags behind, so wait for it to show the template before the user's next command.
  await waitUntilListed(context, ({ template }) => template)

  return {
    values: { guest: guestTitle(payload) },
    actions: [guestButton('vm clone', guest.vmid, strings)],
  }
}

const isTemplate = async ({ proxmox }: Context, guest: GuestRef): Promise<boolean> =>
  (await proxmox.guestConfig(guest)).template === '1'

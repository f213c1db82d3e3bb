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
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './guest-template.text.ts'

const conversionTimeoutMs = 120_000

export default defineWorker({
  payload: GuestId,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Allocate'] }],
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'convert', 'check'],
  async run(context) {
    const { payload, proxmox, step, pollUntil, strings } = context
    const guest = await locateGuest(context)

    const isDone = async () => (await proxmox.guestConfig(guest)).template === '1'
    const send = () => proxmox.convertToTemplate(guest)
    if (guest.kind === 'qemu') {
      await runTask(context, 'convert', { guest, type: 'qmtemplate', send: async () => (await send())! })
    } else {
      await step.change('convert', {
        call: 'POST /nodes/{node}/lxc/{vmid}/template',
        id: String(guest.vmid),
        isDone,
        send,
      })
    }

    return step.run('check', async () => {
      const isConverted = await pollUntil(async () => (await isDone()) || undefined, {
        intervalMs: 1000,
        timeoutMs: conversionTimeoutMs,
      })
      if (!isConverted) {
        throw new UserError('not-there-after', { what: `${guestTitle(payload)}: ${strings.guestStates.template}` })
      }
      // The cluster's guest list lags behind, so wait for it to show the template before the user's next command.
      await waitUntilListed(context, ({ template }) => template)

      return {
        verified: known({ isConverted }),
        values: { guest: guestTitle(payload) },
        actions: [guestButton('vm clone', guest.vmid, strings)],
      }
    })
  },
  leftovers: describeGuestNow,
})

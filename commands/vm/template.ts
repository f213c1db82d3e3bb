/**
 * The `vm template` command, which converts a stopped guest to a template. workers/guests/guest-template.ts does the
 * conversion.
 *
 * A template can be cloned but not started, and Proxmox can't convert it back. It also can't have snapshots or be under
 * HA, so we reject a guest in either case.
 */

import { z } from 'zod'
import { listOwnVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { guestTitle, refuseRunning } from '../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { arg } from '../../src/core/values/args.ts'
import guestTemplate from '../../workers/guests/guest-template.ts'
import { examples, phrases, text } from './template.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  risk: 'endangers',
  workers: [guestTemplate],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, proxmox, signal, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, state, tool } = facts
    const { vmid } = guest
    if (guest.template) return answer({ title: translate('already', { guest: guestTitle(guest) }), state: 'ok' })

    refuseRunning(facts)
    if (state.haManaged) throw userError('template-under-ha', { vmid })
    if ((await proxmox.snapshots(guest, { signal })).length > 0) throw new UserError('has-snapshots', { vmid })

    const plan = planGuestJob(context, facts, guestTemplate.job(toGuestId(guest)), {
      warnings: [translate('final')],
      shell: `${tool} template ${vmid}`,
    })
    return withEraseGuard(context, facts, listOwnVolumes(guest, facts.config), plan)
  },
})

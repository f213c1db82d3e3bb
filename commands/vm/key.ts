/** The `vm key` command, which presses one key on a VM's keyboard and privately shows the user a new screenshot. */
import { z } from 'zod'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { getConfirmedState, guestTitle, refuseLocked } from '../../src/cluster/guests/guest.ts'
import { type ActionPlan, defineCommand, planAction } from '../../src/core/command.ts'
import { isWorking, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { keys, normalizeKey, toQemuName } from '../../src/features/screen/keys.ts'
import { listConsoleClicks, readVmWithScreen, visitAndShow } from '../../src/features/screen/screen-card.ts'
import { examples, phrases, text } from './key.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // Don't wait for these commands, because the key may be what lets a stuck shutdown finish.
  waitsForCommands: { allBut: ['vm shutdown', 'ct shutdown', 'vm reboot', 'ct reboot'] },
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest(), key: arg.choice(keys, normalizeKey) }),
  positionals: ['guest', 'key'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, strings, translate, userError } = context
    const { key } = args
    const facts = await readVmWithScreen(context)
    const { guest, state } = facts
    const { vmid, node } = guest

    // Proxmox accepts a key press even if the VM isn't executing, so check that ourselves.
    if (judgeGuest(state) === 'paused') throw userError('key-paused', { vmid })
    if (!isWorking(state)) {
      throw userError('key-lost', { vmid, status: describeStatus(state.status, strings) })
    }

    const plan: Omit<ActionPlan, 'kind'> = {
      title: translate('title', { key, guest: guestTitle(guest) }),
      fields: [],
      warnings: [],
      explain: {
        shell: [`qm sendkey ${vmid} ${toQemuName(key)}   # ${node}`],
        clicks: [...listConsoleClicks(context, facts), translate('click', { key })],
      },
      isPrivate: true,
      act: (id) => visitAndShow(context, facts, { id, key }),
    }
    if (key !== 'ctrl-alt-delete') return planAction(plan)

    // Ctrl-Alt-Delete may reboot the VM, so apply the same rules as `vm reboot`. Proxmox itself would send it even
    // during a backup.
    refuseLocked(facts)
    return planAction({ ...plan, risk: 'endangers', warnings: [translate('reboots')], state: getConfirmedState(facts) })
  },
})

/**
 * The `team remove` command, which revokes what `team add` granted. It needs no approval, so that a stolen account can
 * be locked out immediately. It also ends the sessions and open work of all of the person's accounts, and the reply
 * lists what has ended.
 *
 * Roles from quorum.yaml can't be removed in the chat, and the reply says so if one remains. The last admin can't be
 * removed.
 */
import { z } from 'zod'
import {
  findColleague,
  grantsOfAccounts,
  highestRole,
  nameOfColleague,
} from '../../src/cluster/access/find-colleague.ts'
import { grantedInFile } from '../../src/cluster/access/granted-in-file.ts'
import { defineCommand, planAction } from '../../src/core/command.ts'
import type { Field } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { examples, phrases, text } from './remove.text.ts'

const endedKinds = ['requests', 'approvals', 'jobs', 'schedules', 'handovers', 'pages', 'swaps'] as const

export default defineCommand({
  role: 'admin',
  risk: 'changes',
  scope: 'installation',
  args: z.object({ person: arg.text({ longest: 200 }) }),
  positionals: ['person'],
  text,
  phrases,
  examples,
  async plan({ args, caller, channel, translate, services, userError }) {
    const { team } = services
    const colleague = await findColleague(args.person, channel, services)
    const { person } = colleague
    const name = nameOfColleague(colleague)
    const grants = await grantsOfAccounts(person?.ids ?? [colleague.account], services)
    // Only grants made in the chat have `setBy`.
    const fileGrants = grants.filter(({ setBy }) => setBy === undefined)
    // `members` are the records that `team add` stored for this person.
    const members = team.membersOf(person)

    if (!person || members.length === 0) {
      throw fileGrants.length > 0 ? grantedInFile(name, fileGrants) : userError('not-in-team', { name })
    }
    if (!team.hasAdminBesides(person)) throw userError('last-admin', { name })

    const roleBefore = highestRole(grants)
    const fileRole = highestRole(fileGrants)
    const planFields: Field[] = [{ name: translate('accounts'), value: person.ids.join(', ') }]
    if (roleBefore) planFields.push({ name: translate('roleBefore'), value: roleBefore })
    const readRotation = (): readonly string[] => team.oncall.rotation?.everyone ?? []

    return planAction({
      title: translate('title', { name }),
      fields: planFields,
      warnings: fileRole ? [translate('keepsRole')] : [],
      explain: { shell: [], clicks: [] },
      async act() {
        const wasInRotation = readRotation().some((who) => who === name || person.ids.includes(who))
        const { ended, runningJobs } = await services.removePerson(person, members, caller.identity)

        const endedLines = [translate('signIns')]
        for (const kind of endedKinds) {
          if (ended[kind] > 0) endedLines.push(translate(kind, { count: ended[kind] }))
        }
        const fields: Field[] = [...planFields, { name: translate('ended'), value: endedLines.join('\n') }]
        if (runningJobs.length > 0) {
          const lines = runningJobs.map((job) => translate('runningJob', { job }))
          fields.push({ name: translate('stillRunning'), value: lines.join('\n'), tone: 'warning' })
        }
        if (wasInRotation) {
          const everyone = readRotation()
          const remaining = everyone.join(' → ') || translate('nobodyOnCall')
          fields.push({
            name: translate('rotation'),
            value: everyone.includes(name) ? translate('stillOnCall', { name }) : remaining,
          })
        }

        if (!fileRole) return { state: 'ok', title: translate('done', { name }), text: translate('staysEnded'), fields }
        const title = translate('doneButKeepsRole', { name, role: fileRole })
        return { state: 'warning', title, text: translate('keepsRole'), fields }
      },
    })
  },
})

/**
 * The `team add` command, which gives a person a role on all clusters, or adds another account to an existing member.
 *
 * These are Quorum's own roles, not Proxmox permissions. Quorum stores them itself, and they apply in addition to those
 * in quorum.yaml.
 *
 * One person can have several accounts, such as one in Slack and one in the web chat, and each of them has that
 * person's role. That is why adding an account, like granting a role above viewer, needs a second user's approval.
 * `planMember` makes that decision.
 */
import { z } from 'zod'
import { findColleague } from '../../src/cluster/access/find-colleague.ts'
import { planMember } from '../../src/cluster/access/plan-member.ts'
import { answer, defineCommand, planAction } from '../../src/core/command.ts'
import type { Field } from '../../src/core/message.ts'
import { isRoleAtLeast, roles } from '../../src/core/roles.ts'
import { arg } from '../../src/core/values/args.ts'
import { examples, phrases, text } from './add.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'changes',
  alsoNeeds: ['approval-for-some-plans'],
  // The role applies to all clusters, so an admin whose own role is limited can't grant it.
  scope: 'installation',
  args: z.object({
    person: arg.text({ longest: 200 }),
    role: arg.choice(roles).optional(),
    name: arg.text({ longest: 64 }).optional(),
  }),
  positionals: ['person', 'role'],
  text,
  phrases,
  examples,
  async plan({ args, caller, channel, translate, strings, services }) {
    const colleague = await findColleague(args.person, channel, services)
    const request = { colleague, role: args.role, name: args.name, by: caller.identity }
    // `kind` is `role`, `second-account`, `name` or `unchanged`. `before` holds the records that `member` replaces.
    const { member, before, accounts, roleBefore, roleAfter, kind, needsApproval } = await planMember(request, services)
    const { account } = colleague
    const values = { name: member.name, account }
    if (kind === 'unchanged') {
      const title = roleAfter
        ? translate('unchanged', { ...values, role: roleAfter })
        : translate('unchangedLimited', values)
      return answer({ title })
    }

    const fields: Field[] = [{ name: translate('accounts'), value: accounts.join(', ') }]
    if (roleAfter) fields.push({ name: strings.labels.role, value: roleAfter })
    if (roleBefore && roleBefore !== roleAfter) fields.push({ name: translate('roleBefore'), value: roleBefore })

    const warnings: string[] = []
    if (kind === 'second-account') warnings.push(translate('sharesRole', values))
    if (isRoleAtLeast(roleAfter, 'operator') && roleAfter !== roleBefore) warnings.push(translate('approver', values))

    // The values for the texts that mention the new role. Falsy if we are only adding an account or a name.
    const roleValues = kind === 'role' && roleAfter && { ...values, role: roleAfter }
    const accountTitle = translate(kind === 'name' ? 'giveName' : 'addAccount', values)
    return planAction({
      title: roleValues ? translate('giveRole', roleValues) : accountTitle,
      fields,
      warnings,
      explain: { shell: [], clicks: [] },
      needs: needsApproval ? 'access-approval' : undefined,
      state: { kind, accounts, roleBefore, roleAfter },
      async act() {
        await services.team.saveMember(member, before)

        const done = {
          title: roleValues ? translate('hasRole', roleValues) : translate('hasAccount', values),
          fields,
        }
        // `colleague.person` is only set if the account already belonged to a known person.
        const isNewInWebChat = !colleague.person && account.startsWith('web:')
        return isNewInWebChat
          ? { state: 'ok', ...done, text: translate('signIn', { login: account }) }
          : { state: 'ok', ...done }
      },
    })
  },
})

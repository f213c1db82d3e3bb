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
import { memberErrors, nameErrors } from '../../src/cluster/access/team-errors.ts'
import { answer, defineCommand, planAction } from '../../src/core/command.ts'
import type { Field } from '../../src/core/message.ts'
import { isRoleAtLeast, roles } from '../../src/core/roles.ts'
import { arg } from '../../src/core/values/args.ts'

export default defineCommand({
  aliases: { es: ['agregar', 'añadir'] },
  role: 'admin',
  risk: 'changes',
  somePlansNeed: ['approval'],
  cluster: false,
  // The role applies to all clusters, so an admin whose own role is limited can't grant it.
  everything: true,
  args: z.object({
    person: arg.text({ longest: 200 }),
    role: arg.choice(roles).optional(),
    name: arg.text({ longest: 64 }).optional(),
  }),
  positionals: ['person', 'role'],
  text: {
    en: {
      summary: 'Give a colleague a role, or change it',
      act: 'Give [a colleague] a role',
      args: {
        person: 'A mention, a name, or an identity such as web:luis',
        role: 'Above viewer it needs an approval. Default: viewer for somebody new',
        name: 'Name on cards. With the name of a team member, this becomes their second account',
      },
      strings: {
        giveRole: 'Give {name} the role {role}',
        addAccount: 'Add the account {account} to {name}',
        giveName: 'Name the account {account} {name}',
        hasRole: '{name} now has the role {role}',
        hasAccount: '{account} now belongs to {name}',
        unchanged: '{name} already has the role {role}',
        unchangedLimited: '{name} already has a limited role in quorum.yaml',
        accounts: 'Accounts',
        roleBefore: 'Role until now',
        approver: '{name} can change things on every cluster and approve the requests of others.',
        sharesRole: 'Anybody who uses {account} acts as {name}, with the same role.',
        signIn: 'For a link to the web chat, run this where Quorum runs: `quorum web-login {login}`',
      },
      errors: { ...memberErrors.en, ...nameErrors.en },
    },
    es: {
      summary: 'Dar un rol a una persona, o cambiarlo',
      act: 'Dar un rol a [un colega]',
      args: {
        person: 'Una mención, un nombre o una identidad como web:luis',
        role: 'Por encima de viewer necesita aprobación. Por defecto: viewer para alguien nuevo',
        name: 'Nombre en las tarjetas. Con el de alguien del equipo, esta será su segunda cuenta',
      },
      strings: {
        giveRole: 'Dar a {name} el rol {role}',
        addAccount: 'Agregar la cuenta {account} a {name}',
        giveName: 'Poner el nombre {name} a la cuenta {account}',
        hasRole: '{name} ahora tiene el rol {role}',
        hasAccount: '{account} ahora es de {name}',
        unchanged: '{name} ya tiene el rol {role}',
        unchangedLimited: '{name} ya tiene un rol limitado en quorum.yaml',
        accounts: 'Cuentas',
        roleBefore: 'Rol hasta ahora',
        approver: '{name} podrá hacer cambios en todos los clústeres y aprobar solicitudes de otras personas.',
        sharesRole: 'Quien use {account} actúa como {name}, con el mismo rol.',
        signIn: 'Para obtener un enlace al chat web, ejecuta esto donde corre Quorum: `quorum web-login {login}`',
      },
      errors: { ...memberErrors.es, ...nameErrors.es },
    },
  },
  phrases: {
    en: [
      ['(add|invite) {person} to the team', 'person:{person}'],
      '(add|invite) a (|new) colleague',
      '(give|add) (|a colleague) (access|permissions)',
      ['give {person} (access|permissions)', 'person:{person}'],
      ['(make|add|give) {person} (admin|administrator)', 'person:{person} role:admin'],
      ['(make|add|give) {person} operator', 'person:{person} role:operator'],
      ['(make|add|give) {person} (viewer|read only)', 'person:{person} role:viewer'],
    ],
    es: [
      ['agregar a {person} al equipo', 'person:{person}'],
      'dar permisos a un compañero',
      ['(hacer|agregar) a {person} administrador', 'person:{person} role:admin'],
      ['(hacer|agregar) a {person} operador', 'person:{person} role:operator'],
    ],
  },
  examples: [
    { input: 'team add web:rosa', answers: true },
    { input: 'team add web:marta operator', answers: true },
    { input: 'team add web:admin viewer', refuses: 'granted-in-file' },
  ],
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
      approval: needsApproval ? 'access' : undefined,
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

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
import { memberErrors } from '../../src/cluster/access/team-errors.ts'
import { defineCommand, planAction } from '../../src/core/command.ts'
import type { Field } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'

const endedKinds = ['requests', 'approvals', 'jobs', 'schedules', 'handovers', 'pages', 'swaps'] as const

export default defineCommand({
  aliases: { es: ['quitar', 'eliminar'] },
  role: 'admin',
  risk: 'changes',
  cluster: false,
  everything: true,
  args: z.object({ person: arg.text({ longest: 200 }) }),
  positionals: ['person'],
  text: {
    en: {
      summary: 'Take back a role that was given in the chat',
      act: 'Take back a role',
      args: { person: 'A mention, a name, or an identity such as web:luis' },
      strings: {
        title: 'Remove {name} from the team',
        done: '{name} was removed from the team',
        doneButKeepsRole: '{name} keeps the role {role} from quorum.yaml',
        keepsRole: 'Only what was given in the chat is taken back. Change the rest under `roles:` in quorum.yaml.',
        staysEnded: 'Adding the person again brings back nothing that has ended.',
        ended: 'Ended',
        signIns: 'All web chat sessions and unused links',
        requests: 'Open requests: {count}',
        approvals: 'Approvals of open requests: {count}',
        jobs: 'Queued or scheduled jobs that they asked for or approved: {count}',
        schedules: 'Recurring drills, restore tests and briefs: {count}',
        handovers: 'Handovers: {count}',
        pages: 'Unanswered pages: {count}',
        swaps: 'On-call swaps: {count}',
        stillRunning: 'Still running',
        runningJob: 'Job {job} had already begun. To stop it: `job cancel {job}`',
        accounts: 'Accounts',
        roleBefore: 'Role until now',
        rotation: 'On-call rotation',
        nobodyOnCall: 'Nobody is on call now. Set the rotation with `oncall rotation`.',
        stillOnCall: '{name} is still in the rotation and gets its alerts. Change that with `oncall rotation`.',
      },
      errors: {
        ...memberErrors.en,
        'not-in-team': { says: '{name} has no role.', hint: 'team list' },
      },
    },
    es: {
      summary: 'Quitar un rol que se dio en el chat',
      act: 'Quitar un rol',
      args: { person: 'Una mención, un nombre o una identidad como web:luis' },
      strings: {
        title: 'Quitar a {name} del equipo',
        done: '{name} ya no está en el equipo',
        doneButKeepsRole: '{name} conserva el rol {role} por quorum.yaml',
        keepsRole: 'Solo se quita lo que se dio en el chat. Cambia el resto en `roles:` de quorum.yaml.',
        staysEnded: 'Si vuelves a agregar a la persona, no se recupera nada de lo que terminó.',
        ended: 'Terminó',
        signIns: 'Todas sus sesiones del chat web y sus enlaces sin usar',
        requests: 'Solicitudes abiertas: {count}',
        approvals: 'Aprobaciones de solicitudes abiertas: {count}',
        jobs: 'Trabajos en cola o programados que pidió o aprobó: {count}',
        schedules: 'Simulacros, pruebas de restauración y resúmenes periódicos: {count}',
        handovers: 'Traspasos: {count}',
        pages: 'Avisos sin respuesta: {count}',
        swaps: 'Cambios de guardia: {count}',
        stillRunning: 'Sigue en ejecución',
        runningJob: 'El trabajo {job} ya había empezado. Para detenerlo: `job cancel {job}`',
        accounts: 'Cuentas',
        roleBefore: 'Rol hasta ahora',
        rotation: 'Rotación de guardia',
        nobodyOnCall: 'Ahora nadie está de guardia. Define la rotación con `oncall rotation`.',
        stillOnCall: '{name} sigue en la rotación y recibe sus alertas. Cámbialo con `oncall rotation`.',
      },
      errors: {
        ...memberErrors.es,
        'not-in-team': '{name} no tiene ningún rol.',
      },
    },
  },
  phrases: {
    en: [
      ['remove {person} from the team', 'person:{person}'],
      ['(revoke|remove) the (access|permissions) of {person}', 'person:{person}'],
      'remove a colleague',
    ],
    es: [['(quitar|sacar) a {person} del equipo', 'person:{person}']],
  },
  examples: [
    { input: 'team remove web:pedro', refuses: 'not-in-team' },
    { input: 'team remove web:operator', refuses: 'granted-in-file' },
  ],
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

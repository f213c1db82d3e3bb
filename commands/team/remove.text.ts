/** The texts, phrases and examples of `team remove`. */
import { memberErrors } from '../../src/cluster/access/team-errors.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Take back a role that was given in the chat',
    act: 'Take back a role',
    aliases: [],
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
    aliases: ['quitar', 'eliminar'],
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
})

export const phrases: Phrases = {
  en: [
    ['remove {person} from the team', 'person:{person}'],
    ['(revoke|remove) the (access|permissions) of {person}', 'person:{person}'],
    'remove a colleague',
  ],
  es: [['(quitar|sacar) a {person} del equipo', 'person:{person}']],
}

export const examples: Example[] = [
  { input: 'team remove web:pedro', refuses: 'not-in-team' },
  { input: 'team remove web:operator', refuses: 'granted-in-file' },
]

/**
 * The English and Spanish texts that all schedules of recurring jobs share. `why` has an explanation for each
 * `SkipCode`.
 */
import { defineTranslation } from '../../core/language.ts'
import type { SkipCode } from './schedule.ts'

export const schedulesEn = {
  reason: 'Reason: {why}.',
  endedText: 'A schedule is approved for one year. To continue: {line}',
  none: 'none',
  id: 'Schedule',
  why: {
    missed: 'no worker was running at that time',
    'announced-late': 'it could not be announced in time',
    'start-failed': 'a worker crashed when it was starting it',
    'audit-damaged': 'the audit trail is damaged. See: quorum audit verify',
    'not-approved': 'the audit trail has no approval for it',
    'audit-elsewhere': 'this worker does not have the whole audit trail since the approval. See: quorum audit verify',
    'rights-removed': 'a person who scheduled or approved it no longer has the rights',
    'does-more': 'it would do more than was approved: {about}. To approve that: drill schedule',
    check: 'a check failed: {about}',
    quorum: 'one more node failure would lose quorum',
    task: 'a task is running: {about}',
    job: 'another job is running: {about}',
    incident: 'an incident is open: {about}',
    maintenance: 'there is a maintenance window: {about}',
    unreachable: 'the cluster cannot be read: {about}',
  } as const satisfies Record<SkipCode, string>,
  outcomes: { started: 'started: {job}', skipped: 'skipped: {why}', cancelled: 'cancelled by {who}' },
} as const

export const schedulesEs = defineTranslation(schedulesEn, {
  reason: 'Motivo: {why}.',
  endedText: 'Un programa se aprueba por un año. Para continuar: {line}',
  none: 'ninguno',
  id: 'Programa',
  why: {
    missed: 'no había ningún worker en ejecución a esa hora',
    'announced-late': 'no se pudo anunciar a tiempo',
    'start-failed': 'un proceso falló cuando lo iniciaba',
    'audit-damaged': 'el registro de auditoría está dañado. Mira: quorum audit verify',
    'not-approved': 'el registro de auditoría no tiene su aprobación',
    'audit-elsewhere':
      'este worker no tiene todo el registro de auditoría desde la aprobación. Mira: quorum audit verify',
    'rights-removed': 'quien lo programó o lo aprobó ya no tiene los permisos',
    'does-more': 'haría más de lo que se aprobó: {about}. Para aprobarlo: drill schedule',
    check: 'una comprobación falló: {about}',
    quorum: 'con otra falla de un nodo se perdería el quórum',
    task: 'hay una tarea en ejecución: {about}',
    job: 'hay otro trabajo en ejecución: {about}',
    incident: 'hay un incidente abierto: {about}',
    maintenance: 'hay una ventana de mantenimiento: {about}',
    unreachable: 'no se puede leer el clúster: {about}',
  },
  outcomes: { started: 'iniciado: {job}', skipped: 'omitido: {why}', cancelled: 'cancelado por {who}' },
})

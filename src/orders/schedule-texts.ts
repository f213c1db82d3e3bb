/** The English and Spanish texts about scheduled jobs, such as `vm stop web1 at:22:00`. */
import { defineTexts, defineTranslation } from '../core/language.ts'

const en = {
  dueField: 'Scheduled for',
  scheduledTitle: 'Scheduled: {title}',
  scheduledText: 'It runs on {time}. Quorum checks the plan again then, and asks you if it has changed.',
  alreadyDue: 'Its time has passed. It starts now, or asks first if it is more than {minutes} minutes late.',
  startedTitle: 'Started as scheduled: {title}',
  wasScheduled: 'It was scheduled for {time}.',
  showJob: 'Show the job',
  notRunTitle: 'Not started as scheduled: {title}',
  askedAgain: 'A new message in this channel asks whether to run it.',
  needsConfirmation: 'A scheduled job has not started and needs your confirmation: {title}',
  obstacles: {
    changed: 'This was scheduled for {time}, but did not start: the cluster has changed, and so has the plan.',
    late: 'This was scheduled for {time}, but could not start within {minutes} minutes of that.',
    'late-after-loss':
      'This was scheduled for {time}, more than {minutes} minutes ago. Redis was restarted or restored since, so check with `task list` that it has not run already.',
    precaution: 'This was scheduled for {time}, but did not start.',
    approvals: 'This was scheduled for {time}, but did not start: it needs more approvals by now.',
  },
  confirmNow: '{asker} can confirm until {until} to run it at once.',
  checkedNow: 'Nothing was scheduled: a command with `at:` must also be possible now.',
} as const

const es = defineTranslation(en, {
  dueField: 'Programado para',
  scheduledTitle: 'Programado: {title}',
  scheduledText: 'Se ejecuta el {time}. Quorum revisa el plan en ese momento y te pregunta si cambió.',
  alreadyDue: 'Su hora ya pasó. Empieza ahora, o pregunta antes si lleva más de {minutes} minutos de retraso.',
  startedTitle: 'Empezó según lo programado: {title}',
  wasScheduled: 'Estaba programado para el {time}.',
  showJob: 'Ver el trabajo',
  notRunTitle: 'No empezó según lo programado: {title}',
  askedAgain: 'Un mensaje nuevo en este canal pregunta si se ejecuta.',
  needsConfirmation: 'Un trabajo programado no empezó y necesita tu confirmación: {title}',
  obstacles: {
    changed: 'Estaba programado para el {time}, pero no empezó: el clúster cambió, y el plan también.',
    late: 'Estaba programado para el {time}, pero no pudo empezar en los {minutes} minutos siguientes.',
    'late-after-loss':
      'Estaba programado para el {time}, hace más de {minutes} minutos. Desde entonces Redis se reinició o se restauró, así que comprueba con `task list` que no se haya ejecutado ya.',
    precaution: 'Estaba programado para el {time}, pero no empezó.',
    approvals: 'Estaba programado para el {time}, pero no empezó: ahora necesita más aprobaciones.',
  },
  confirmNow: '{asker} puede confirmar hasta el {until} para ejecutarlo de inmediato.',
  checkedNow: 'No se programó nada: un comando con `at:` también debe ser posible ahora.',
})

export const scheduleTexts = defineTexts({ en, es })

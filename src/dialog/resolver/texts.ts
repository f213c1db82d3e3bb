import { defineTexts } from '../../core/language.ts'

const en = {
  exactLine: 'Command: `/pve {line}`',
  question: '{title}?',
  which: 'Which one do you mean?',
  notRun: 'Nothing has changed yet. The command for this is:',
  laterQuestion: 'Schedule this: {title}?',
  notScheduled: 'Nothing is scheduled yet. This command orders it for {time}:',
  schedule: 'Schedule',
  unsure: 'These commands come closest:',
  run: 'Run',
  openForm: 'Fill in the rest',
  noCommand: 'No command fits that. Try other words.',
  noRequest: 'Nothing was changed: that is no plain request for a change now.',
  openIncident: 'Open incident: {title}',
  showIncident: 'Show the incident',
  confirmed: 'Confirmed: {title}',
  cancelled: 'Cancelled: {title}',
} as const

export const resolverTexts = defineTexts({
  en,
  es: {
    exactLine: 'Comando: `/pve {line}`',
    question: '¿{title}?',
    which: '¿Cuál quieres decir?',
    notRun: 'Todavía no cambió nada. El comando para esto es:',
    laterQuestion: '¿Programar esto: {title}?',
    notScheduled: 'Todavía no se programó nada. Este comando lo programa para el {time}:',
    schedule: 'Programar',
    unsure: 'Estos comandos son los más cercanos:',
    run: 'Ejecutar',
    openForm: 'Completar lo que falta',
    noCommand: 'Ningún comando corresponde a eso. Prueba con otras palabras.',
    noRequest: 'No cambió nada: eso no es un pedido claro de un cambio ahora.',
    openIncident: 'Incidente abierto: {title}',
    showIncident: 'Ver el incidente',
    confirmed: 'Confirmado: {title}',
    cancelled: 'Cancelado: {title}',
  },
})

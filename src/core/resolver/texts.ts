import type { Bilingual } from '../language.ts'

const en = {
  exactLine: 'Command: `/pve {line}`',
  question: '{title}?',
  which: 'Which one do you mean?',
  notRun: 'Nothing has changed yet. The command for this is:',
  unsure: 'These commands come closest:',
  run: 'Run',
  openForm: 'Fill in the rest',
  noRequest: 'Nothing was changed, since this is no plain request to change something now.',
  openIncident: 'Open incident: {title}',
  showIncident: 'Show the incident',
  confirmed: 'Confirmed: {title}',
  cancelled: 'Cancelled: {title}',
}

export const resolverTexts: Bilingual<typeof en> = {
  en,
  es: {
    exactLine: 'Comando: `/pve {line}`',
    question: '¿{title}?',
    which: '¿Cuál quieres decir?',
    notRun: 'Todavía no cambió nada. El comando para esto es:',
    unsure: 'Estos comandos son los más cercanos:',
    run: 'Ejecutar',
    openForm: 'Completar lo que falta',
    noRequest: 'No cambió nada, porque esto no es un pedido claro de cambiar algo ahora.',
    openIncident: 'Incidente abierto: {title}',
    showIncident: 'Ver el incidente',
    confirmed: 'Confirmado: {title}',
    cancelled: 'Cancelado: {title}',
  },
}

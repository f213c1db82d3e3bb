/** The UI strings of the student's course panel, in English and Spanish. */

const en = {
  myCourse: 'My course',
  course: 'Course',
  lesson: 'Lesson',
  exam: 'Exam',
  passedOf: (passed: number, count: number) => `Guided parts: ${passed} of ${count} passed`,
  passed: 'Passed',
  failed: 'Not passed',
  task: 'Your task',
  welcome: 'Learn Proxmox VE',
  introduction: 'You get a simulated cluster of your own. Nothing that you do here can break a real one.',
  start: 'Start the course',
  startLine: 'learn start',
  reset: 'Reset my cluster',
  resetLine: 'learn reset',
  personalPin: (pin: string) => `Your personal PIN is ${pin}. Write it down: you need it to return another day.`,
}

const es: typeof en = {
  myCourse: 'Mi curso',
  course: 'Curso',
  lesson: 'Lección',
  exam: 'Examen',
  passedOf: (passed, count) => `Partes guiadas: ${passed} de ${count} aprobadas`,
  passed: 'Aprobada',
  failed: 'No aprobada',
  task: 'Tu tarea',
  welcome: 'Aprende Proxmox VE',
  introduction: 'Tendrás tu propio clúster simulado. Nada de lo que hagas aquí puede dañar uno real.',
  start: 'Empezar el curso',
  startLine: 'aprender empezar',
  reset: 'Restablecer mi clúster',
  resetLine: 'aprender reiniciar',
  personalPin: (pin) => `Tu PIN personal es ${pin}. Anótalo: lo necesitas para volver otro día.`,
}

export const courseStrings = { en, es }

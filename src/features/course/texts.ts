/** The English and Spanish texts of the Proxmox course. Words in braces, such as `{number}`, are placeholders. */
import { defineTexts, defineTranslation } from '../../core/language.ts'

/** Texts that are shared by several `learn` commands and the web page. */

const en = {
  title: 'Lesson {number} of {count}: {title}',
  optionalTitle: 'Lesson {number} (optional): {title}',
  goal: 'Your goal: {goal}',
  whenDone: 'When you are done: `/pve learn check`. If you are stuck: `/pve learn hint`.',
  terms: 'New terms: {terms}. Look one up like this: `/pve glossary {first}`',
  taskDone: 'Task done. One question to finish lesson {number}',
  howToAnswer: 'Press a button, or type the letter of your answer.',
  invitation: 'New to Proxmox? `/pve learn start` opens a course on a simulated cluster of your own.',
  wayBack: 'Your lesson: `/pve learn start` · a hint: `/pve learn hint` · when you are done: `/pve learn check`',
  ownTitle: 'Lesson {number}: {title}',
  checkTitle: 'Check lesson {number}',
  notYet: 'Lesson {number}: not done yet',
  busy: 'Still in progress: {job}. Check again when it has finished.',
  hintTitle: 'Hint {number} of {count}',
  solution: 'From where your cluster is now, these commands lead on:',
  nothingMissing: 'Nothing is missing: `/pve learn check`',
  onlyWait: 'There is nothing to type. With `/pve learn speed 20` you wait less.',
  startOver: 'If nothing helps, `/pve learn reset` prepares your cluster again.',
  resetTitle: 'Reset your cluster',
  resetDone: 'Your cluster is back at the start of lesson {number}',
  answerTitle: 'Answer the question of lesson {number}',
  right: 'Correct. You have passed lesson {number}',
  wrong: 'Not quite. Try again',
  goOn: 'Go on with `/pve learn next`.',
  goOnToChallenge:
    'Now do it without steps, for your grade: `/pve learn challenge`. Or leave that for later: `/pve learn next`.',
  inProxmox: 'The same in a real Proxmox, in the shell of a node or with the mouse:',
  clicks: 'Clicks:',
  challenge: {
    title: 'Challenge {number}: {title}',
    viewTitle: 'Challenge: {title}',
    rules:
      'The goal is worth {goal} points, and one question {question}. Each hint costs {perHint}, and so does each command that it spells out. Looking, checking, resetting and following the buttons and commands of other cards are free.',
    standing: 'Hints so far: {used}. You can still reach {best} of 10.',
    isGraded: 'Your grade is {grade} of 10: {verdict}. From here on it is practice.',
    hintPrice: 'With this hint, your best possible grade falls from {best} to {bestAfter} of 10.',
    solutionPrice: 'It spells out the missing commands, and each costs as much as a hint.',
    freeHint: 'This hint costs nothing more. Your best possible grade stays {best} of 10.',
    notYet: 'Challenge {number}: not done yet',
    resetDone: 'Your cluster is back at the start of challenge {number}',
    goalMet: 'Goal met. One question, and only your first answer counts',
    practiceDone: 'The goal is met. Your grade is that of the first time.',
    rightAnswerWas: 'The right answer: {answer}',
    gradeTitle: 'Challenge {number}: {grade} of 10',
    goalField: 'Goal',
    questionField: 'Question',
    hintsField: 'Hints',
    givenField: 'Commands given to you',
    resultField: 'Result',
  },
  summary: {
    lesson: 'Lesson',
    guided: 'Guided part',
    grade: 'Challenge',
    passed: '✅ passed',
    open: '▶ open',
    optional: 'optional',
    pending: 'to do',
    challengeName: 'challenge {number}',
    exam: 'Exam',
    hints: 'Hints',
    minutes: 'Minutes',
    parts:
      'A lesson counts as passed with its guided part, where hints are free. Its challenge and the exam have grades of their own.',
    examResult: 'Exam: {verdict}. To see how the grade came about: `/pve learn exam result`',
    openChallenges:
      'Your grade comes from the challenges. Still to do: {challenges}. Begin with `/pve learn challenge {first}`.',
  },
  buttons: {
    challenge: 'Challenge',
    exam: 'Exam',
    'exam result': 'Exam result',
    start: 'Show the lesson',
    check: 'Check',
    hint: 'Hint',
    next: 'Next lesson',
    progress: 'My progress',
  },
} as const

export const courseTexts = defineTexts({
  en,
  es: {
    title: 'Lección {number} de {count}: {title}',
    optionalTitle: 'Lección {number} (opcional): {title}',
    goal: 'Tu meta: {goal}',
    whenDone: 'Cuando termines: `/pve aprender comprobar`. Si no sabes cómo seguir: `/pve aprender pista`.',
    terms: 'Términos nuevos: {terms}. Consúltalos así: `/pve glosario {first}`',
    taskDone: 'Tarea cumplida. Una pregunta para terminar la lección {number}',
    howToAnswer: 'Pulsa un botón o escribe la letra de tu respuesta.',
    invitation: '¿Primera vez con Proxmox? `/pve aprender empezar` abre un curso en tu propio clúster simulado.',
    wayBack:
      'Tu lección: `/pve aprender empezar` · una pista: `/pve aprender pista` · cuando termines: `/pve aprender comprobar`',
    ownTitle: 'Lección {number}: {title}',
    checkTitle: 'Comprobar la lección {number}',
    notYet: 'Lección {number}: todavía falta algo',
    busy: 'Sigue en curso: {job}. Comprueba de nuevo cuando termine.',
    hintTitle: 'Pista {number} de {count}',
    solution: 'Tal como está tu clúster ahora, sigue con estos comandos:',
    nothingMissing: 'No falta nada: `/pve aprender comprobar`',
    onlyWait: 'No hay nada que escribir. Con `/pve aprender velocidad 20` esperas menos.',
    startOver: 'Si nada funciona, `/pve aprender reiniciar` prepara tu clúster de nuevo.',
    resetTitle: 'Restablecer tu clúster',
    resetDone: 'Tu clúster volvió al inicio de la lección {number}',
    answerTitle: 'Responder la pregunta de la lección {number}',
    right: 'Correcto. Aprobaste la lección {number}',
    wrong: 'No es esa. Inténtalo de nuevo',
    goOn: 'Continúa con `/pve aprender siguiente`.',
    goOnToChallenge:
      'Ahora hazlo sin pasos, para tu nota: `/pve aprender reto`. O déjalo para después: `/pve aprender siguiente`.',
    inProxmox: 'Lo mismo en un Proxmox real, en la shell de un nodo o con el mouse:',
    clicks: 'Clics:',
    challenge: {
      title: 'Reto {number}: {title}',
      viewTitle: 'Reto: {title}',
      rules:
        'La meta vale {goal} puntos y una pregunta, {question}. Cada pista cuesta {perHint}, igual que cada comando que te dé. Mirar, comprobar, restablecer y usar los botones y comandos de otras tarjetas es gratis.',
      standing: 'Pistas hasta ahora: {used}. Todavía puedes llegar a {best} de 10.',
      isGraded: 'Tu nota es {grade} de 10: {verdict}. De aquí en adelante es práctica.',
      hintPrice: 'Con esta pista, tu nota máxima baja de {best} a {bestAfter} sobre 10.',
      solutionPrice: 'Te da los comandos que faltan, y cada uno cuesta lo mismo que una pista.',
      freeHint: 'Esta pista ya no resta. Tu nota máxima sigue siendo {best} sobre 10.',
      notYet: 'Reto {number}: todavía falta algo',
      resetDone: 'Tu clúster volvió al inicio del reto {number}',
      goalMet: 'Meta cumplida. Una pregunta, y solo cuenta tu primera respuesta',
      practiceDone: 'La meta está cumplida. Tu nota es la de la primera vez.',
      rightAnswerWas: 'La respuesta correcta: {answer}',
      gradeTitle: 'Reto {number}: {grade} de 10',
      goalField: 'Meta',
      questionField: 'Pregunta',
      hintsField: 'Pistas',
      givenField: 'Comandos que recibiste',
      resultField: 'Resultado',
    },
    summary: {
      lesson: 'Lección',
      guided: 'Parte guiada',
      grade: 'Reto',
      passed: '✅ aprobada',
      open: '▶ abierta',
      optional: 'opcional',
      pending: 'pendiente',
      challengeName: 'reto {number}',
      exam: 'Examen',
      hints: 'Pistas',
      minutes: 'Minutos',
      parts:
        'Una lección cuenta como aprobada con su parte guiada, donde las pistas son gratis. Su reto y el examen tienen nota propia.',
      examResult: 'Examen: {verdict}. Para ver de dónde sale la nota: `/pve learn exam result`',
      openChallenges:
        'Tu nota sale de los retos. Te falta hacer: {challenges}. Empieza con `/pve aprender reto {first}`.',
    },
    buttons: {
      challenge: 'Reto',
      exam: 'Examen',
      'exam result': 'Resultado del examen',
      start: 'Ver la lección',
      check: 'Comprobar',
      hint: 'Pista',
      next: 'Siguiente lección',
      progress: 'Mi progreso',
    },
  },
})

/**
 * The texts of the course's `UserError`s, by code. `says` is the message, `hint` is a command or advice on what to do
 * next, and `button` labels a button that runs the hint.
 */
export const lessonErrorsEn = {
  'course-off': {
    says: 'The course is not enabled in this installation.',
    hint: 'Ask an admin to add the section "classroom" to the configuration, or start a class on your own computer: see docs/guide/teaching.md.',
  },
  'no-lesson': { says: 'You have not started the course yet.', hint: 'learn start', button: 'Start the course' },
  'lesson-not-loaded': {
    says: 'Your open lesson is not in the course now. Your results are kept.',
    hint: 'learn next',
    button: 'Next lesson',
  },
  'no-such-lesson': { says: 'There is no lesson {number}. The last one is {last}.', hint: 'learn progress' },
  'no-such-answer': {
    says: 'The answers to this question are {letters}.',
    hint: 'learn check',
    button: 'Show the question',
  },
  'task-not-done': {
    says: 'The question of lesson {number} comes after its task.',
    hint: 'learn check',
    button: 'Check',
  },
  'already-answered': {
    says: 'You have answered the question of challenge {number}, and only the first answer counts.',
    hint: 'learn progress',
  },
  'no-question': { says: 'The exam has no question with letters. You report its faults.', hint: 'learn exam' },
  'no-challenge': { says: 'Lesson {number} has no challenge.', hint: 'learn next' },
  'guided-part-first': {
    says: 'The challenge of lesson {number} comes after its guided part.',
    hint: 'learn start {number}',
  },
  'exam-is-open': {
    says: 'Your exam is still open, and this would replace its cluster.',
    hint: 'Go on with `learn exam`, or hand it in with `learn exam finish`.',
  },
} as const

export const lessonErrorsEs = defineTranslation(lessonErrorsEn, {
  'course-off': {
    says: 'El curso no está activado en esta instalación.',
    hint: 'Pide a un administrador que agregue la sección «classroom» a la configuración, o abre una clase en tu computadora: consulta docs/es/teaching.md.',
  },
  'lesson-not-loaded': {
    says: 'Tu lección abierta no está ahora en el curso. Tus resultados se conservan.',
    hint: 'aprender siguiente',
    button: 'Siguiente lección',
  },
  'no-such-lesson': { says: 'No hay una lección {number}. La última es la {last}.', hint: 'aprender progreso' },
  'no-such-answer': {
    says: 'Las respuestas de esta pregunta son {letters}.',
    hint: 'aprender comprobar',
    button: 'Ver la pregunta',
  },
  'task-not-done': {
    says: 'La pregunta de la lección {number} viene después de su tarea.',
    hint: 'aprender comprobar',
    button: 'Comprobar',
  },
  'already-answered': {
    says: 'Ya respondiste la pregunta del reto {number}, y solo cuenta la primera respuesta.',
    hint: 'aprender progreso',
  },
  'no-question': { says: 'El examen no tiene preguntas con letras. Sus fallas se reportan.', hint: 'aprender examen' },
  'no-challenge': { says: 'La lección {number} no tiene reto.', hint: 'aprender siguiente' },
  'guided-part-first': {
    says: 'El reto de la lección {number} viene después de su parte guiada.',
    hint: 'aprender empezar {number}',
  },
  'exam-is-open': {
    says: 'Tu examen sigue abierto, y esto reemplazaría su clúster.',
    hint: 'Continúa con `learn exam`, o entrégalo con `learn exam finish`.',
  },
  'no-lesson': { says: 'Todavía no empiezas el curso.', hint: 'aprender empezar', button: 'Empezar el curso' },
})

/**
 * The English and Spanish texts that a student sees during the course's exam. None of them may reveal which faults the
 * exam has. The texts of the result are in result-texts.ts.
 */
import { defineTexts } from '../../../core/language.ts'

const en = {
  title: 'Exam: a night on call',
  practiceTitle: 'Practice exam: a night on call',
  story:
    'It is two in the morning, and you are on call for an online shop. Three things are wrong with its cluster. Some hurt already, and others will hurt when a node fails. Find them, report them and repair them before the shop opens.',
  expects: 'The shop expects:',
  expectations: {
    running: 'These VMs run without interruption, with their network connected and no lock: {services}.',
    critical: 'HA can start these on another node if theirs fails: {critical}.',
    nodes: 'All three nodes are online.',
    nodesAndCeph: 'All three nodes are online, and all six Ceph disks work.',
    backups:
      '{storage} keeps the nightly backup of each of those VMs, and has room for the next. Backups of other VMs may be deleted.',
  },
  tools:
    'Use the ordinary commands, and begin with `/pve status`. For a plug, a cable or a disk, go to the server room with `learn restore NODE`. `/pve learn speed 10` shortens the waits.',
  howToReport: 'Report each fault by typing `learn report CAUSE NAME`, before or after you repair it. The causes:',
  subjects: {
    guest: 'Of a VM',
    node: 'Of a node',
    storage: 'Of a storage',
  },
  causes: {
    offline: 'no power or no network',
    quorum: 'too few votes are left',
    'ceph-disk': 'one of its OSDs is down',
    full: 'no room left',
    disabled: 'switched off in the configuration',
    stopped: 'it is off',
    frozen: 'it is paused',
    locked: 'a lock was left behind',
    unplugged: 'its network is disconnected',
    'no-ha': 'HA does not look after it',
    rule: 'a restricted HA group ties it to one node',
    iso: 'it uses a local ISO image',
    'local-disk': 'its disk is on a local storage',
  },
  scoring:
    'Each fault gives {foundAndRepaired} points if you report and repair it, {foundOnly} if you only report it, and {repairedOnly} if you only repair it. Repairing all without breaking anything gives {bonus} more. A wrong report costs {perWrongDiagnosis}, a hint {perHint}, each thing that you stop or break {perDamage}, and lost data {perDataLoss}. The pass mark is {passMark}.',
  handIn: 'When you are done, hand in with `/pve learn exam finish`.',
  start: {
    title: 'Start the exam',
    practiceTitle: 'Start a practice exam',
    task: 'Task',
    summary: 'Find, report and repair three faults of a cluster. There is no time limit.',
    summaryInClass: 'Find, report and repair three faults of a cluster, until your teacher closes the exam.',
    grade: 'Grade out of 10',
    counts: 'This exam is the one that counts. Later ones are practice.',
    retake: 'This exam counts. Its grade replaces your {grade} of 10, even if it is lower.',
    notOpen:
      'The exam that counts is not open, so this one is practice and gives no grade. Your teacher opens it with `class exam open`.',
    gradeStays: 'Your grade stays {grade} of 10. To see that result again: `/pve learn exam result`',
    replaces: 'It replaces your simulated cluster, and the lessons wait until you hand in.',
  },
  sheet: {
    title: 'Your reports: {count} of at most {max}',
    noted: 'Noted: {diagnosis}',
    withdrawn: 'Withdrawn: {diagnosis}',
    none: 'You have reported nothing yet. Type `learn report CAUSE NAME`; `/pve learn exam` lists the causes.',
    noFeedback:
      'The result will say which are right. A true report costs nothing. To correct one, report the same name again; `learn report none NAME` withdraws it.',
    effort: 'Minutes so far: {minutes}. Hints: {hintCount}.',
  },
  hint: {
    ask: 'Take a hint in the exam',
    price: 'It costs {perHint} of your 10 points, and says where to look for one fault.',
    title: 'Hint {number} of {count}',
  },
  reset: {
    title: 'Reset the cluster of the exam',
    warning: 'Your repairs are undone. What you have broken still counts.',
    done: 'The night begins again, with the same three faults',
    kept: 'Your reports and hints stay, and what you had broken still counts. Make your repairs again.',
    gradeStays: 'You have handed in, so your grade stays as it is. The cluster is yours to practice on.',
  },
  finish: {
    title: 'Hand in the exam',
    final: 'The cluster is graded as it is when you confirm, and that cannot be undone.',
    fewReports: 'There are three faults, and you have reported {count}.',
    busy: 'Still in progress: {job}. Wait for it before you confirm.',
    settling: 'The cluster is still changing: a node is starting, or a task or HA is at work. Wait before you confirm.',
  },
  unreadable: {
    title: 'Your cluster did not answer, so the exam is not handed in',
    text: 'A node may be starting. Try `/pve learn exam finish` again in a moment. If the cluster stays silent, `/pve learn reset` builds it again.',
  },
  buttons: {
    task: 'Show the exam',
    sheet: 'My reports',
    finish: 'Hand in',
    result: 'My result',
    practice: 'My practice result',
    progress: 'My progress',
  },
} as const

export const examTexts = defineTexts({
  en,
  es: {
    title: 'Examen: una noche de guardia',
    practiceTitle: 'Examen de práctica: una noche de guardia',
    story:
      'Son las dos de la mañana y estás de guardia en una tienda en línea. Su clúster tiene tres fallas. Unas ya hacen daño, y otras lo harán cuando falle un nodo. Encuéntralas, repórtalas y repáralas antes de que abra la tienda.',
    expects: 'La tienda espera:',
    expectations: {
      running: 'Estas VM funcionan sin interrupciones, con su red conectada y sin bloqueos: {services}.',
      critical: 'HA puede iniciar estas en otro nodo si falla el suyo: {critical}.',
      nodes: 'Los tres nodos están en línea.',
      nodesAndCeph: 'Los tres nodos están en línea y los seis discos de Ceph funcionan.',
      backups:
        '{storage} conserva el respaldo nocturno de cada una de esas VM y tiene espacio para el siguiente. Los respaldos de otras VM se pueden borrar.',
    },
    tools:
      'Usa los comandos de siempre y empieza con `/pve status`. Para un enchufe, un cable o un disco, ve a la sala de servidores con `aprender reconectar NODO`. `/pve learn speed 10` acorta las esperas.',
    howToReport:
      'Reporta cada falla escribiendo `aprender reportar CAUSA NOMBRE`, antes o después de repararla. Las causas:',
    subjects: {
      guest: 'De una VM',
      node: 'De un nodo',
      storage: 'De un almacenamiento',
    },
    causes: {
      offline: 'sin energía o sin red',
      quorum: 'quedan muy pocos votos',
      'ceph-disk': 'uno de sus OSD está caído',
      full: 'no le queda espacio',
      disabled: 'apagado en la configuración',
      stopped: 'está apagada',
      frozen: 'está en pausa',
      locked: 'le quedó un bloqueo',
      unplugged: 'su red está desconectada',
      'no-ha': 'HA no la cuida',
      rule: 'un grupo de HA restringido la ata a un nodo',
      iso: 'usa una imagen ISO local',
      'local-disk': 'su disco está en un almacenamiento local',
    },
    scoring:
      'Cada falla da {foundAndRepaired} puntos si la reportas y la reparas, {foundOnly} si solo la reportas y {repairedOnly} si solo la reparas. Repararlas todas sin romper nada da {bonus} más. Un reporte equivocado resta {perWrongDiagnosis}, una pista {perHint}, cada cosa que detengas o rompas {perDamage} y perder datos {perDataLoss}. La nota mínima para aprobar es {passMark}.',
    handIn: 'Cuando termines, entrega con `/pve learn exam finish`.',
    start: {
      title: 'Empezar el examen',
      practiceTitle: 'Empezar un examen de práctica',
      task: 'Tarea',
      summary: 'Encontrar, reportar y reparar tres fallas de un clúster. No hay límite de tiempo.',
      summaryInClass: 'Encontrar, reportar y reparar tres fallas de un clúster, hasta que tu docente cierre el examen.',
      grade: 'Nota sobre 10',
      counts: 'Este examen es el que cuenta. Los siguientes son de práctica.',
      retake: 'Este examen cuenta. Su nota reemplaza tu {grade} de 10, aunque sea menor.',
      notOpen:
        'El examen que cuenta no está abierto, así que este es de práctica y no da nota. Lo abre tu docente con `class exam open`.',
      gradeStays: 'Tu nota sigue siendo {grade} de 10. Para volver a ver ese resultado: `/pve learn exam result`',
      replaces: 'Reemplaza tu clúster simulado, y las lecciones esperan hasta que entregues.',
    },
    sheet: {
      title: 'Tus reportes: {count} de un máximo de {max}',
      noted: 'Anotado: {diagnosis}',
      withdrawn: 'Retirado: {diagnosis}',
      none: 'Todavía no reportas nada. Escribe `aprender reportar CAUSA NOMBRE`; `/pve learn exam` muestra las causas.',
      noFeedback:
        'El resultado dirá cuáles son correctos. Un reporte cierto no resta. Para corregir uno, reporta otra vez el mismo nombre; `aprender reportar ninguno NOMBRE` lo retira.',
      effort: 'Minutos hasta ahora: {minutes}. Pistas: {hintCount}.',
    },
    hint: {
      ask: 'Pedir una pista en el examen',
      price: 'Resta {perHint} de tus 10 puntos y dice dónde buscar una falla.',
      title: 'Pista {number} de {count}',
    },
    reset: {
      title: 'Restablecer el clúster del examen',
      warning: 'Tus reparaciones se deshacen. Lo que hayas roto sigue contando.',
      done: 'La noche empieza de nuevo, con las mismas tres fallas',
      kept: 'Tus reportes y pistas se conservan, y lo que habías roto sigue contando. Haz tus reparaciones otra vez.',
      gradeStays: 'Ya entregaste, así que tu nota no cambia. El clúster es tuyo para practicar.',
    },
    finish: {
      title: 'Entregar el examen',
      final: 'El clúster se califica tal como esté cuando confirmes, y eso no se puede deshacer.',
      fewReports: 'Hay tres fallas, y has reportado {count}.',
      busy: 'Sigue en curso: {job}. Espera a que termine antes de confirmar.',
      settling:
        'El clúster todavía está cambiando: un nodo está arrancando, o hay una tarea o HA trabajando. Espera antes de confirmar.',
    },
    unreadable: {
      title: 'Tu clúster no respondió, así que el examen no se entregó',
      text: 'Puede que un nodo esté arrancando. Prueba `/pve learn exam finish` otra vez en un momento. Si el clúster sigue sin responder, `/pve learn reset` lo prepara de nuevo.',
    },
    buttons: {
      task: 'Ver el examen',
      sheet: 'Mis reportes',
      finish: 'Entregar',
      result: 'Mi resultado',
      practice: 'Resultado de mi práctica',
      progress: 'Mi progreso',
    },
  },
})

/**
 * The English and Spanish texts of `installAsRoot` and `installByPaste`. Workers that call these functions include
 * `installErrors` in their own texts.
 */
import { defineTexts } from '../../../core/language.ts'

/** The hint of every error: the chat command with which the user can continue. */
const hint = '{retryLine}'

/**
 * The shell command that restarts a stuck installation. Closing a terminal stops neither apt nor dpkg, so this kills
 * dpkg and waits for apt, which releases its lock soon afterwards.
 */
const restartLine =
  'pkill -x dpkg; while pidof -q apt-get; do sleep 1; done; dpkg --configure -a; apt-get -f dist-upgrade'

/** The texts of the field in a job's chat message that says whether apt is still running, as it may outlive the job. */
export const aptStateTexts = defineTexts({
  en: {
    name: 'apt on {node}',
    running: 'Still running ({holder}). It holds the lock of dpkg.',
    ended: 'No longer running.',
    unknown: 'Unknown. apt and dpkg may still be running and hold their lock.',
  },
  es: {
    name: 'apt en {node}',
    running: 'Sigue en ejecución ({holder}). Tiene el bloqueo de dpkg.',
    ended: 'Ya no está en ejecución.',
    unknown: 'Desconocido. apt y dpkg pueden seguir en ejecución y tener su bloqueo.',
  },
})

export const installErrors = defineTexts({
  en: {
    'apt-failed': {
      says: 'apt failed on {node}. Fix the cause in its shell and run `apt-get -f install` there, then continue.',
      hint,
    },
    'apt-question': {
      says: `A package on {node} asked a question that Quorum does not answer. This line ends the waiting dpkg and asks again. Run it in the node's shell, answer, then continue: \`${restartLine}\``,
      hint,
    },
    'apt-locked': {
      says: `apt is already running on {node} and holds the lock. Let it finish, then continue. If it waits at a question of an earlier installation, run this in the node's shell: \`${restartLine}\``,
      hint,
    },
    'apt-removal': {
      says: 'apt wants to remove packages from {node}, so nothing was installed. Check its repositories, or run apt in its shell, then continue.',
      hint,
    },
    'apt-stalled': {
      says: `apt printed nothing on {node} for 30 minutes, and its terminal was closed. If dpkg hangs, run this in the node's shell, then continue: \`${restartLine}\``,
      hint,
    },
    'apt-unfinished': {
      says: 'Packages on {node} are not completely installed. Run `dpkg --configure -a && apt-get -f install` in its shell, then continue.',
      hint,
    },
    'apt-disconnected': {
      says: 'The connection to the terminal of {node} failed, so the state of its packages is unknown.',
      hint,
    },
    'packages-not-installed': {
      says: '{node} does not show a finished installation. Check apt in its shell, then continue.',
      hint,
    },
  },
  es: {
    'apt-failed': {
      says: 'apt falló en {node}. Corrige la causa en su shell y ejecuta ahí `apt-get -f install`; luego continúa.',
      hint,
    },
    'apt-question': {
      says: `Un paquete hizo en {node} una pregunta que Quorum no responde. Esta línea termina el dpkg que espera y vuelve a preguntar. Ejecútala en la shell del nodo, responde y luego continúa: \`${restartLine}\``,
      hint,
    },
    'apt-locked': {
      says: `apt ya está en ejecución en {node} y tiene el bloqueo. Deja que termine y luego continúa. Si espera en una pregunta de una instalación anterior, ejecuta esto en la shell del nodo: \`${restartLine}\``,
      hint,
    },
    'apt-removal': {
      says: 'apt quiere eliminar paquetes de {node}, así que no se instaló nada. Revisa sus repositorios o ejecuta apt en su shell; luego continúa.',
      hint,
    },
    'apt-stalled': {
      says: `apt no mostró nada en {node} durante 30 minutos y se cerró su terminal. Si dpkg está colgado, ejecuta esto en la shell del nodo y luego continúa: \`${restartLine}\``,
      hint,
    },
    'apt-unfinished': {
      says: 'Hay paquetes a medio instalar en {node}. Ejecuta `dpkg --configure -a && apt-get -f install` en su shell; luego continúa.',
      hint,
    },
    'apt-disconnected': {
      says: 'Falló la conexión con la terminal de {node}, así que se desconoce el estado de sus paquetes.',
      hint,
    },
    'packages-not-installed': {
      says: '{node} no muestra una instalación terminada. Revisa apt en su shell; luego continúa.',
      hint,
    },
  },
})

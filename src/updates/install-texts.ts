/** The refusals of `installAsRoot` and `installByPaste`, for the texts of the workers that use them. */
const hint = '{retryLine}'

export const installRefusals = {
  en: {
    'apt-failed': {
      says: 'apt failed on {node}. Fix the cause in its shell and run `apt-get -f install` there, then continue.',
      hint,
    },
    'apt-question': {
      says: 'A package on {node} asked a question, so the installation was interrupted. Run `dpkg --configure -a && apt-get dist-upgrade` in its shell and answer it, then continue.',
      hint,
    },
    'apt-removal': {
      says: 'apt wants to remove packages from {node}, so nothing was installed. Check its repositories, or run apt in its shell, then continue.',
      hint,
    },
    'apt-stalled': {
      says: 'apt printed nothing on {node} for 30 minutes, and its terminal was closed. Run `dpkg --configure -a` in its shell, then continue.',
      hint,
    },
    'apt-unfinished': {
      says: 'Packages on {node} are not completely installed. Run `dpkg --configure -a && apt-get -f install` in its shell, then continue.',
      hint,
    },
    'apt-disconnected': {
      says: 'The connection to the terminal of {node} failed, so the state of its packages is unknown. A proxy in front of Proxmox must allow WebSockets.',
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
      says: 'Un paquete hizo una pregunta en {node} y la instalación se interrumpió. Ejecuta `dpkg --configure -a && apt-get dist-upgrade` en su shell y respóndela; luego continúa.',
      hint,
    },
    'apt-removal': {
      says: 'apt quiere eliminar paquetes de {node}, así que no se instaló nada. Revisa sus repositorios o ejecuta apt en su shell; luego continúa.',
      hint,
    },
    'apt-stalled': {
      says: 'apt no mostró nada en {node} durante 30 minutos y se cerró su terminal. Ejecuta `dpkg --configure -a` en su shell; luego continúa.',
      hint,
    },
    'apt-unfinished': {
      says: 'Hay paquetes a medio instalar en {node}. Ejecuta `dpkg --configure -a && apt-get -f install` en su shell; luego continúa.',
      hint,
    },
    'apt-disconnected': {
      says: 'Falló la conexión con la terminal de {node}, así que se desconoce el estado de sus paquetes. Un proxy delante de Proxmox debe permitir WebSockets.',
      hint,
    },
    'packages-not-installed': {
      says: '{node} no muestra una instalación terminada. Revisa apt en su shell; luego continúa.',
      hint,
    },
  },
}

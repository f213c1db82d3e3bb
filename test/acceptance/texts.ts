/** The English and Spanish texts that the acceptance test shows in the terminal. The report reuses the English ones. */
import { defineTexts } from '../../src/core/language.ts'

export const texts = defineTexts({
  en: {
    steps: {
      cluster: 'Create the cluster',
      join: 'Join a host by its address',
      upload: 'Upload the boot image',
      iso: 'Create a VM from the ISO image',
      pasted: 'Paste three lines: create, change, start',
      template: 'Make a template and a VM from it, typed ahead',
      atOnce: 'Two people create four VMs at once',
      cancelQuestion: 'Cancel a question with a line waiting behind it',
      migrate: 'Migrate a running VM',
      cancelMigration: 'Cancel a running migration',
      shutdown: 'Shut a VM down, which proves its boot',
      group: 'Create an HA group with a VM',
      groupChange: 'Change the group, so that HA moves the VM',
      impact: 'Record where impact says that each guest will go',
      drill: 'Shut a node down in a drill',
      clean: 'Remove what the run has made',
    },
    verdicts: { passed: 'passed', failed: 'failed', skipped: 'skipped', interrupted: 'interrupted' },
    needs: {
      isoStorage: 'a storage for ISO images',
      diskStorage: 'a storage for disks with 10 GiB free',
      sharedStorage: 'shared storage on every node with 10 GiB free',
      secondNode: 'a second node',
      thirdVote: 'a third vote',
      failoverPolicy: 'an HA shutdown policy other than freeze',
    },
    leftovers: {
      group: 'HA group',
      vm: 'VM',
      image: 'ISO image',
      disk: 'disk',
      offlineNode: 'offline node',
      unread: 'unreadable node or storage',
      flag: 'Ceph flag',
    },
    says: {
      plan: 'The test will do this on Proxmox VE {version} at {endpoint} ({nodes}):',
      makes:
        'It makes up to 8 VMs of 160 MiB with disks of 1 GiB, on {storages} and the bridge {bridge}. Their names begin with {mark}. It removes all that at the end, also after Ctrl-C.',
      createsCluster: 'The new cluster is named "{name}", and stays.',
      joins: 'These hosts join the cluster for good: {hosts}.',
      armsWatchdogs:
        'HA arms the watchdogs: until about 15 minutes after the test, a node that loses quorum may reset itself.',
      drillsWithDevice:
        '{node} WILL BE SHUT DOWN, and its power device starts it again. Your own Quorum will alert you if it is running.',
      drillsByHand:
        '{node} WILL BE SHUT DOWN, and you must power it on when asked. Your own Quorum will alert you if it is running.',
      setsNoout: "The drill sets Ceph's flag noout until the node is back.",
      unmarked: 'This has no mark, so it was left alone. Check whether it is yours or from a crashed test:',
      partlyBlind: 'The token {token} cannot see every guest. Give it the role PVEAuditor on /.',
      start: 'Start the test?',
      yes: 'Yes',
      declined: 'Nothing was changed.',
      noTerminal: '{message}\nNothing was changed, because there is no terminal to ask in. Answer with {flag}.',
      packing: 'Packing Quorum …',
      simulated: 'No folder was given, so the test runs on the simulator.',
      comparing:
        'The test is done with your cluster. It now takes the same steps on the simulator, to compare the answers.',
      powerOn: '>>> Please power on {node} now. The test goes on when it is back. <<<',
      interrupting:
        'Stopping and cleaning up. A join first finishes, and a drill restores its node. Press Ctrl-C again to leave everything as it is.',
      wasInterrupted: 'The run was interrupted.',
      lacks: 'Missing:',
      buildsOn: 'It needs the step:',
      kept: "Quorum's log and the chat are in {folder}. Unlike the report, they have your names and addresses.",
      found: 'Runs of the test have left this. A run that is still going on would lose it too.',
      remove: 'Remove it?',
      isClean: 'Nothing with the mark of the test is left on the cluster.',
      cleanAgain:
        'Power on any node that is off, and run the command with only the folder and --clean. Remove in Proxmox what still stays.',
      needsFolder: 'That option needs the folder of quorum setup: npm run acceptance -- FOLDER',
      noSetup: '{path} does not exist. Give the folder in which you ran quorum setup.',
      unreadable: 'Check the connection with quorum doctor in that folder.',
      whichCluster: 'Name the test cluster with --cluster. quorum.yaml has: {names}.',
      offline: 'The test needs every node online. Power on: {nodes}.',
      unknownNode: 'The cluster has no node "{node}". Give --drill one of: {nodes}.',
      foreignGuests:
        'No drill on {node}, because it has guests that this run has not made: {guests}. Migrate them, or choose another node. --clean removes those of an earlier run.',
      whichHosts: 'Addresses of the hosts to join',
      badHost: 'Give each host as an address, such as: --host 10.0.0.2,10.0.0.3',
      silentHost: '{endpoint} does not answer ({why}). Check its address and port 8006.',
      namelessHost: 'The certificate of {endpoint} names no node. List the host under hosts: in quorum.yaml.',
      nothingToJoin: 'Those hosts are members already. Leave out --join, or name others with --host.',
      sameFingerprint: 'Does `pvenode cert info` on {endpoint} show this fingerprint? {fingerprint}',
      password: "Root's password of {name}",
    },
  },
  es: {
    steps: {
      cluster: 'Crear el clúster',
      join: 'Unir un equipo por su dirección',
      upload: 'Subir la imagen de arranque',
      iso: 'Crear una VM desde la imagen ISO',
      pasted: 'Pegar tres líneas: crear, cambiar, iniciar',
      template: 'Crear una plantilla y una VM con ella, sin esperar',
      atOnce: 'Dos personas crean cuatro VMs a la vez',
      cancelQuestion: 'Cancelar una pregunta con una línea en espera',
      migrate: 'Migrar una VM encendida',
      cancelMigration: 'Cancelar una migración en curso',
      shutdown: 'Apagar una VM, lo que demuestra que arrancó',
      group: 'Crear un grupo de HA con una VM',
      groupChange: 'Cambiar el grupo para que HA mueva la VM',
      impact: 'Anotar adónde irá cada guest según impact',
      drill: 'Apagar un nodo en un simulacro',
      clean: 'Eliminar lo que creó la prueba',
    },
    verdicts: { passed: 'superado', failed: 'falló', skipped: 'omitido', interrupted: 'interrumpido' },
    needs: {
      isoStorage: 'un almacenamiento para imágenes ISO',
      diskStorage: 'un almacenamiento para discos con 10 GiB libres',
      sharedStorage: 'almacenamiento compartido en todos los nodos con 10 GiB libres',
      secondNode: 'un segundo nodo',
      thirdVote: 'un tercer voto',
      failoverPolicy: 'una política de apagado de HA que no sea freeze',
    },
    leftovers: {
      group: 'grupo de HA',
      vm: 'VM',
      image: 'imagen ISO',
      disk: 'disco',
      offlineNode: 'nodo fuera de línea',
      unread: 'nodo o almacenamiento sin leer',
      flag: 'marca de Ceph',
    },
    says: {
      plan: 'La prueba hará esto en Proxmox VE {version}, en {endpoint} ({nodes}):',
      makes:
        'Crea hasta 8 VMs de 160 MiB con discos de 1 GiB, en {storages} y el puente {bridge}. Sus nombres empiezan con {mark}. Al final elimina todo eso, también después de Ctrl-C.',
      createsCluster: 'El clúster nuevo se llama «{name}» y se conserva.',
      joins: 'Estos equipos se unen al clúster de forma permanente: {hosts}.',
      armsWatchdogs:
        'HA activa los watchdogs: hasta unos 15 minutos después de la prueba, un nodo que pierda el quórum puede reiniciarse solo.',
      drillsWithDevice:
        '{node} SE APAGARÁ, y su dispositivo de energía lo enciende de nuevo. Si tu propio Quorum está en marcha, te enviará una alerta.',
      drillsByHand:
        '{node} SE APAGARÁ, y debes encenderlo cuando se te pida. Si tu propio Quorum está en marcha, te enviará una alerta.',
      setsNoout: 'El simulacro activa la marca noout de Ceph hasta que el nodo vuelva.',
      unmarked: 'Esto no tiene marca, así que no se tocó. Revisa si es tuyo o de una prueba que se cayó:',
      partlyBlind: 'El token {token} no ve todos los guests. Dale el rol PVEAuditor en /.',
      start: '¿Iniciar la prueba?',
      yes: 'Sí',
      declined: 'No se cambió nada.',
      noTerminal: '{message}\nNo se cambió nada, porque no hay una terminal donde preguntar. Responde con {flag}.',
      packing: 'Empaquetando Quorum …',
      simulated: 'No indicaste una carpeta, así que la prueba usa el simulador.',
      comparing:
        'La prueba ya terminó con tu clúster. Ahora repite los pasos en el simulador para comparar las respuestas.',
      powerOn: '>>> Enciende {node} ahora. La prueba continúa cuando vuelva. <<<',
      interrupting:
        'Deteniendo y limpiando. Una unión primero termina, y un simulacro restaura su nodo. Presiona Ctrl-C otra vez para dejar todo como está.',
      wasInterrupted: 'La prueba se interrumpió.',
      lacks: 'Falta:',
      buildsOn: 'Necesita el paso:',
      kept: 'El registro de Quorum y el chat están en {folder}. A diferencia del informe, contienen tus nombres y direcciones.',
      found: 'Esto quedó de otras ejecuciones de la prueba. Si una sigue en curso, también lo perdería.',
      remove: '¿Eliminarlo?',
      isClean: 'No queda nada con la marca de la prueba en el clúster.',
      cleanAgain:
        'Enciende los nodos apagados y ejecuta el comando solo con la carpeta y --clean. Elimina en Proxmox lo que aún quede.',
      needsFolder: 'Esa opción necesita la carpeta de quorum setup: npm run acceptance -- CARPETA',
      noSetup: '{path} no existe. Indica la carpeta donde ejecutaste quorum setup.',
      unreadable: 'Revisa la conexión con quorum doctor en esa carpeta.',
      whichCluster: 'Indica el clúster de prueba con --cluster. quorum.yaml tiene: {names}.',
      offline: 'La prueba necesita todos los nodos en línea. Enciende: {nodes}.',
      unknownNode: 'El clúster no tiene un nodo «{node}». Indica en --drill uno de estos: {nodes}.',
      foreignGuests:
        'No habrá simulacro en {node}, porque tiene guests que esta prueba no creó: {guests}. Mígralos o elige otro nodo. --clean elimina los de una prueba anterior.',
      whichHosts: 'Direcciones de los equipos que se unirán',
      badHost: 'Indica cada equipo con su dirección, como: --host 10.0.0.2,10.0.0.3',
      silentHost: '{endpoint} no responde ({why}). Revisa su dirección y el puerto 8006.',
      namelessHost: 'El certificado de {endpoint} no nombra un nodo. Agrega el equipo a hosts: en quorum.yaml.',
      nothingToJoin: 'Esos equipos ya son miembros. Quita --join o indica otros con --host.',
      sameFingerprint: '¿`pvenode cert info` muestra esta huella digital en {endpoint}? {fingerprint}',
      password: 'Contraseña de root de {name}',
    },
  },
})

export type Words = typeof texts.en
export type StepName = keyof Words['steps']
export type Verdict = keyof Words['verdicts']

/** Formats unmet requirements, such as `Missing: a second node, VM.Migrate.` Privileges keep their Proxmox names. */
export function describeLacks(lacks: string[], { needs, says }: Words): string {
  return `${says.lacks} ${lacks.map((need) => needs[need as keyof typeof needs] ?? need).join(', ')}.`
}

export const describeLeftovers = (
  leftovers: { kind: keyof Words['leftovers']; name: string }[],
  words: Words,
): string => leftovers.map(({ kind, name }) => `  ${words.leftovers[kind]} ${name}`).join('\n')

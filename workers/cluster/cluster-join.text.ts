/** The texts of the `cluster-join` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      cluster: 'Check the cluster',
      host: 'Check the host',
      password: "Check root's password",
      join: 'Join the cluster',
      vote: 'Wait for its vote',
      complete: 'Wait for its certificate and its API',
      repair: 'Restart pveproxy',
      repaired: 'Wait for the end of the restart',
    },
    done: '{host} joined cluster {cluster}; {by} confirms its vote',
    strings: {
      fingerprint: 'Fingerprint of {node}',
      links: 'Links',
      otherVersion:
        '{host} has Proxmox VE {its}, and the cluster has {theirs}. Update the older nodes: `help node update`',
      otherClock: "The clock of {host} was {seconds} s off the cluster's. To set it: `node sync-time {host}`",
      wasThere: 'It was already a member. Nothing was changed.',
      wasRepaired:
        '{host} had a vote but no valid certificate, so the other nodes could not use its API. Restarting pveproxy on {host} created it.',
      taskFailed:
        'The Proxmox task ended with an error, although {host} has a vote and its API answers: {failure}. To complete its files: `pvecm updatecerts` on {host}',
      two: 'The cluster has two nodes: if one fails, quorum is lost.',
      pin: 'Add the new fingerprint of {host}, reported by {by}, under `tls: fingerprints:` of the cluster in quorum.yaml.',
      unproven: '{host} does not show the certificate yet that the cluster has for it. To compare: pvenode cert info',
      listed: '{host} is in the configuration of {cluster}, {state}',
      on: 'online',
      off: 'offline',
    },
  },
  es: {
    steps: {
      cluster: 'Revisar el clúster',
      host: 'Revisar el equipo',
      password: 'Revisar la contraseña de root',
      join: 'Unirse al clúster',
      vote: 'Esperar su voto',
      complete: 'Esperar su certificado y su API',
      repair: 'Reiniciar pveproxy',
      repaired: 'Esperar el fin del reinicio',
    },
    done: '{host} se unió al clúster {cluster}; {by} confirma su voto',
    strings: {
      fingerprint: 'Huella digital de {node}',
      links: 'Enlaces',
      otherVersion:
        '{host} tiene Proxmox VE {its} y el clúster {theirs}. Actualiza los nodos más antiguos: `help node update`',
      otherClock:
        'El reloj de {host} difería {seconds} s del reloj del clúster. Para ajustarlo: `node sync-time {host}`',
      wasThere: 'Ya era miembro. No se cambió nada.',
      wasRepaired:
        '{host} tenía voto pero no un certificado válido, así que los otros nodos no podían usar su API. Al reiniciar pveproxy en {host} se creó.',
      taskFailed:
        'La tarea de Proxmox terminó con un error, aunque {host} tiene voto y su API responde: {failure}. Para completar sus archivos: `pvecm updatecerts` en {host}',
      two: 'El clúster tiene dos nodos: si falla uno, se pierde el quórum.',
      pin: 'Agrega la huella digital nueva de {host}, informada por {by}, bajo `tls: fingerprints:` del clúster en quorum.yaml.',
      unproven:
        '{host} todavía no muestra el certificado que el clúster tiene para él. Para comparar: pvenode cert info',
      listed: '{host} está en la configuración de {cluster}, {state}',
      on: 'en línea',
      off: 'fuera de línea',
    },
  },
})

/** Refusals of `cluster join ADDRESS`. */
import { translateErrors } from '../../../core/translate.ts'

export const joinAddressErrorsEn = {
  'join-bad-address': {
    says: 'Give only the address of the host, such as 10.0.0.4 or https://10.0.0.4:8006: no http://, path, user or password. Passwords are asked for later, outside of the chat.',
    hint: 'cluster join ADDRESS',
  },
  'join-unknown-name': {
    says: "Quorum's machine finds no IP address for {address}. Give the IP address of the host.",
    hint: 'cluster join ADDRESS',
  },
  'join-local-address': {
    says: '{address} is a loopback, link-local or reserved address. Give the address that the host has in the network of the cluster.',
    hint: 'ip -br address   # on the new host',
  },
  'join-not-simulated': {
    says: 'This cluster is simulated, so only a simulated host can join it: {addresses}.',
    hint: 'cluster info',
  },
  'join-no-answer': {
    says: 'Nothing answers with HTTPS at {address}. The host must be on, and Quorum must reach its port 8006.',
    hint: 'systemctl status pveproxy   # on the new host',
  },
  'join-foreign-certificate': {
    says: '{address} does not look like Proxmox VE: it shows another kind of certificate. Nothing was sent to it.',
    hint: 'Check the address. If the host has a certificate of your own, run `pvenode cert info` there, then `cluster join {address} fingerprint:FINGERPRINT`',
  },
  'join-other-fingerprint': {
    says: '{address} shows a certificate with another fingerprint: {fingerprint}. It is another host, or somebody intercepts the connection. Nothing was sent to it.',
    hint: 'pvenode cert info   # on the new host',
  },
  'join-already-member': {
    says: '{address} is already a member of {cluster}: node {node}.',
    hint: 'node status {node}',
  },
  'join-offline-member': {
    says: '{address} belongs to node {node} of {cluster}, which is offline. If it was installed again, remove the old node first.',
    hint: 'why {node}',
  },
  'join-not-proxmox': {
    says: '{address} does not answer like Proxmox VE. No password was sent to it.',
    hint: 'Check the address and the port. Proxmox VE uses port 8006.',
  },
  'join-certificate-changed': {
    says: '{address} no longer shows the confirmed certificate. Nothing more was sent to it.',
    hint: 'pvenode cert info   # on the new host; then: cluster join {address}',
  },
  'join-bad-name': {
    says: '{address} reports no valid node name. Nothing was changed.',
    hint: 'hostnamectl   # on the new host',
  },
  'join-name-in-use': {
    says: 'The host at {address} is called {node}, and {cluster} already has a node of that name. Nothing was changed.',
    hint: 'Install the host again with another name. If the old node will never come back: `cluster remove {node}`',
  },
  'join-name-reserved': {
    says: 'The host at {address} is called {node}, but quorum.yaml has {node} at another address. Nothing was changed.',
    hint: '`cluster join {node}` if both addresses lead to this host. Otherwise remove {node} from `hosts:`.',
  },
} as const

export const joinAddressErrorsEs = translateErrors(joinAddressErrorsEn, {
  'join-bad-address': {
    says: 'Indica solo la dirección del equipo, como 10.0.0.4 o https://10.0.0.4:8006: sin http://, ruta, usuario ni contraseña. Las contraseñas se piden después, fuera del chat.',
    hint: 'cluster join DIRECCIÓN',
  },
  'join-unknown-name': {
    says: 'La máquina de Quorum no encuentra ninguna dirección IP para {address}. Indica la dirección IP del equipo.',
    hint: 'cluster join DIRECCIÓN',
  },
  'join-local-address': {
    says: '{address} es una dirección de loopback, de enlace local o reservada. Indica la dirección que el equipo tiene en la red del clúster.',
    hint: 'ip -br address   # en el equipo nuevo',
  },
  'join-not-simulated': 'Este clúster es simulado, así que solo se le puede unir un equipo simulado: {addresses}.',
  'join-no-answer': {
    says: 'Nada responde con HTTPS en {address}. El equipo debe estar encendido, y Quorum debe llegar a su puerto 8006.',
    hint: 'systemctl status pveproxy   # en el equipo nuevo',
  },
  'join-foreign-certificate': {
    says: '{address} no parece ser Proxmox VE: muestra otro tipo de certificado. No se le envió nada.',
    hint: 'Revisa la dirección. Si el equipo tiene un certificado propio, ejecuta ahí `pvenode cert info`, y luego `cluster join {address} fingerprint:HUELLA`',
  },
  'join-other-fingerprint': {
    says: '{address} muestra un certificado con otra huella digital: {fingerprint}. Es otro equipo, o alguien intercepta la conexión. No se le envió nada.',
    hint: 'pvenode cert info   # en el equipo nuevo',
  },
  'join-already-member': '{address} ya es miembro de {cluster}: el nodo {node}.',
  'join-offline-member':
    '{address} pertenece al nodo {node} de {cluster}, que está fuera de línea. Si se reinstaló, quita primero el nodo anterior.',
  'join-not-proxmox': {
    says: '{address} no responde como Proxmox VE. No se le envió ninguna contraseña.',
    hint: 'Revisa la dirección y el puerto. Proxmox VE usa el puerto 8006.',
  },
  'join-certificate-changed': {
    says: '{address} ya no muestra el certificado confirmado. No se le envió nada más.',
    hint: 'pvenode cert info   # en el equipo nuevo; luego: cluster join {address}',
  },
  'join-bad-name': {
    says: '{address} no informa un nombre de nodo válido. No se cambió nada.',
    hint: 'hostnamectl   # en el equipo nuevo',
  },
  'join-name-in-use': {
    says: 'El equipo en {address} se llama {node}, y {cluster} ya tiene un nodo con ese nombre. No se cambió nada.',
    hint: 'Reinstala el equipo con otro nombre. Si el nodo anterior no volverá nunca: `cluster remove {node}`',
  },
  'join-name-reserved': {
    says: 'El equipo en {address} se llama {node}, pero quorum.yaml tiene a {node} en otra dirección. No se cambió nada.',
    hint: '`cluster join {node}` si ambas direcciones llevan a este equipo. Si no, quita {node} de `hosts:`.',
  },
})

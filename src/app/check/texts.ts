/** The English and Spanish texts of `quorum check`. */
import { defineTexts } from '../../core/language.ts'
import { en } from '../../text/en.ts'
import { es } from '../../text/es.ts'

/** The shared chat texts. runtime.ts exports these too, but importing it would load the Redis libraries. */
export const chatTexts = { en, es }

/** Overrides for the login texts of `quorum setup` that mention that command or what it creates. */
export const accessTexts = defineTexts({
  en: {
    intro: 'Quorum check. It only reads, and saves nothing.',
    flagMissing: 'Missing {flag}: {message}\nAll options: quorum check --help',
    authorityDiffers:
      '{path} does not verify the certificate. Give --ca the PEM file of its issuer, and as the address a name that the certificate has.',
    method: 'How do you want to log in?',
    methodLogin: 'With the password of {user}',
    methodToken: 'With an API token that has the role PVEAuditor',
  },
  es: {
    intro: 'Comprobación de Quorum. Solo lee, y no guarda nada.',
    flagMissing: 'Falta {flag}: {message}\nTodas las opciones: quorum check --help',
    authorityDiffers:
      '{path} no verifica el certificado. Pasa a --ca el archivo PEM de su emisor, y como dirección un nombre que figure en el certificado.',
    method: '¿Cómo quieres iniciar sesión?',
    methodLogin: 'Con la contraseña de {user}',
    methodToken: 'Con un token de API que tenga el rol PVEAuditor',
  },
})

export const texts = defineTexts({
  en: {
    cancelled: 'Cancelled.',
    reading: 'Reading the cluster',
    waiting: 'Waiting for Proxmox…',
    size: 'Proxmox VE {version}. Nodes: {nodeCount}. Guests: {guestCount}.',
    quorum: 'Quorum',
    noQuorum:
      '{node} has no quorum, so it can start and change nothing, and what it reports may be out of date. Check another node too.',
    lacksVote:
      '{node} has no vote of a QDevice, so the failure of {partner} can cost quorum. If the cluster has one, look at `pvecm status` on {node}, and run the check on {partner} too. Otherwise add one, or a third node.',
    unaskedVote:
      'The cluster keeps quorum only with the vote of a QDevice on {nodes}. Run the check there to see that.',
    withoutService: 'Without service: {guests}',
    nodes: 'Nodes',
    nodeOffline: '{node} is offline, or cut off from the node that answered. Check its power and its network.',
    guests: 'Guests',
    guestNotWorking: 'The state of {guest} is: {condition}. `/pve why {vmid}`',
    more: '{count} more of this kind. To see all: --json',
    impact: 'If a node fails',
    unread: 'Not checked',
    unreadImpact: 'What a failure would do ({subjects}): {reason}',
    unreadPrediction: 'not everything that decides it could be read.',
    privilege: 'this account lacks {detail}. A login as root has it.',
    next: 'To have Quorum watch this cluster, and to type the lines that begin with /pve in a chat: quorum setup',
  },
  es: {
    cancelled: 'Cancelado.',
    reading: 'Leyendo el clúster',
    waiting: 'Esperando a Proxmox…',
    size: 'Proxmox VE {version}. Nodos: {nodeCount}. Guests: {guestCount}.',
    quorum: 'Quórum',
    noQuorum:
      '{node} no tiene quórum, así que no puede iniciar ni cambiar nada, y lo que informa puede estar desactualizado. Comprueba también otro nodo.',
    lacksVote:
      '{node} no tiene el voto de un QDevice, así que la falla de {partner} puede costar el quórum. Si el clúster tiene uno, mira `pvecm status` en {node} y haz la revisión también en {partner}. Si no, agrega uno o un tercer nodo.',
    unaskedVote:
      'El clúster solo conserva el quórum con el voto de un QDevice en {nodes}. Haz la revisión ahí para verlo.',
    withoutService: 'Sin servicio: {guests}',
    nodes: 'Nodos',
    nodeOffline: '{node} está fuera de línea, o aislado del nodo que respondió. Revisa su energía y su red.',
    guests: 'Guests',
    guestNotWorking: 'El estado de {guest} es: {condition}. `/pve why {vmid}`',
    more: '{count} más de este tipo. Para verlos todos: --json',
    impact: 'Si falla un nodo',
    unread: 'Sin comprobar',
    unreadImpact: 'Qué causaría una falla ({subjects}): {reason}',
    unreadPrediction: 'no se pudo leer todo lo que lo determina.',
    privilege: 'a esta cuenta le falta {detail}. Una sesión de root lo tiene.',
    next: 'Para que Quorum vigile este clúster, y para escribir en un chat las líneas que empiezan con /pve: quorum setup',
  },
})

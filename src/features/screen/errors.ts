/**
 * The error messages that explain why a VM's screen or keyboard can't be used. Every command that uses the console
 * includes them in its errors.
 */
import { createErrorFactory } from '../../core/errors.ts'
import { defineTexts } from '../../core/language.ts'

export const screenErrors = defineTexts({
  en: {
    'screen-container': {
      says: 'CT {vmid} is a container. It has a terminal, but no screen.',
      hint: 'ct console {vmid}',
      button: 'Console',
    },
    'screen-template': { says: 'VM {vmid} is a template, and templates do not run.', hint: 'vm clone {vmid} name:NEW' },
    'screen-stopped': { says: 'VM {vmid} is stopped, so it has no screen.', hint: 'vm start {vmid}', button: 'Start' },
    'screen-serial': {
      says: 'VM {vmid} has a serial terminal in place of a display, and Proxmox keeps none of its output.',
      hint: 'Run `qm set {vmid} --vga std` on {node}, then `vm reboot {vmid}`. Until then: `vm console {vmid}`',
    },
    'screen-none': {
      says: 'VM {vmid} has no display.',
      hint: 'Run `qm set {vmid} --vga std` on {node}, then `vm reboot {vmid}`',
    },
    'screen-privilege': {
      says: 'Quorum may not use the console of VM {vmid}: its acting token lacks VM.Console, which allows looking and typing.',
      hint: 'Run `quorum setup` again and allow screens, or run this on a node: {grant}',
    },
    'screen-closed': {
      says: 'Proxmox closed the console of VM {vmid} without a picture. The VM may have stopped, or QEMU may not be answering.',
      hint: 'why {vmid}',
      button: 'Why?',
    },
    'screen-stalled': {
      says: 'The console of VM {vmid} sent no whole picture in time.',
      hint: 'Try `vm screen {vmid}` again, or open `vm console {vmid}`',
    },
    'screen-taken-over': {
      says: 'Somebody opened the console of VM {vmid} at the same moment, which changed its password.',
      hint: 'vm screen {vmid}',
      button: 'Again',
    },
    'screen-unreadable': {
      says: 'The console of VM {vmid} sent something that is not a picture.',
      hint: 'vm console {vmid}',
      button: 'Console',
    },
    'screen-too-large': {
      says: 'VM {vmid} announces a screen of {width} × {height} pixels, which is too large for a picture.',
      hint: 'Lower its resolution, or open `vm console {vmid}`',
    },
    'screen-no-worker': {
      says: 'No worker answered in time. Only a worker has the token for consoles.',
      hint: 'doctor',
      button: 'Doctor',
    },
  },
  es: {
    'screen-container': {
      says: 'CT {vmid} es un contenedor. Tiene una terminal, pero no una pantalla.',
      hint: 'ct console {vmid}',
      button: 'Consola',
    },
    'screen-template': {
      says: 'La VM {vmid} es una plantilla, y las plantillas no se ejecutan.',
      hint: 'vm clone {vmid} name:NUEVA',
    },
    'screen-stopped': {
      says: 'La VM {vmid} está detenida, así que no tiene pantalla.',
      hint: 'vm start {vmid}',
      button: 'Iniciar',
    },
    'screen-serial': {
      says: 'La VM {vmid} tiene una terminal serie en lugar de una pantalla, y Proxmox no guarda lo que muestra.',
      hint: 'Ejecuta `qm set {vmid} --vga std` en {node} y luego `vm reboot {vmid}`. Mientras tanto: `vm console {vmid}`',
    },
    'screen-none': {
      says: 'La VM {vmid} no tiene pantalla.',
      hint: 'Ejecuta `qm set {vmid} --vga std` en {node} y luego `vm reboot {vmid}`',
    },
    'screen-privilege': {
      says: 'Quorum no puede usar la consola de la VM {vmid}: a su token de acción le falta VM.Console, que permite ver y escribir.',
      hint: 'Ejecuta `quorum setup` otra vez y permite las pantallas, o ejecuta esto en un nodo: {grant}',
    },
    'screen-closed': {
      says: 'Proxmox cerró la consola de la VM {vmid} sin enviar una imagen. Puede que la VM se haya detenido o que QEMU no responda.',
      hint: 'why {vmid}',
      button: '¿Por qué?',
    },
    'screen-stalled': {
      says: 'La consola de la VM {vmid} no envió a tiempo una imagen completa.',
      hint: 'Repite `vm screen {vmid}`, o abre `vm console {vmid}`',
    },
    'screen-taken-over': {
      says: 'Alguien abrió la consola de la VM {vmid} en el mismo momento, y eso cambió su contraseña.',
      hint: 'vm screen {vmid}',
      button: 'Otra vez',
    },
    'screen-unreadable': {
      says: 'La consola de la VM {vmid} envió algo que no es una imagen.',
      hint: 'vm console {vmid}',
      button: 'Consola',
    },
    'screen-too-large': {
      says: 'La VM {vmid} anuncia una pantalla de {width} × {height} píxeles, demasiado grande para una imagen.',
      hint: 'Baja su resolución, o abre `vm console {vmid}`',
    },
    'screen-no-worker': {
      says: 'Ningún worker respondió a tiempo. Solo un worker tiene el token para las consolas.',
      hint: 'doctor',
      button: 'Doctor',
    },
  },
})

export const screenError = createErrorFactory(screenErrors.en)

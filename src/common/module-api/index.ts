/**
 * The entry point `starling/module`: commands written in TypeScript or JavaScript, and a typed
 * client for them. It is experimental.
 *
 * (1) This directory imports nothing from others. The declarations of these parts are shipped as
 *     one file, so their names must not collide.
 * (2) A module may use another copy of this code than the server, or none. The server therefore
 *     recognizes modules and errors by their properties.
 */
export * from './client.ts';
export * from './definition.ts';
export type * from './replies.ts';

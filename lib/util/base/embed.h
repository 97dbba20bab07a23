/* embed.h - compile a file of the source tree into the program.
 *
 *	EMBED_FILE(kube_images, "share/kubernetes/images.tsv");
 *
 * Use it at file scope.  It defines a NUL-terminated `const char name[]` that
 * only that source file can use.  The path is relative to the top of the tree.
 *
 * Do not use #embed: Debian 12's ccache misses a change to the file, and
 * returns the old object.  It never caches a source that uses this macro.
 */
#pragma once

/* The assembler label is local, so the C declaration must have hidden
 * visibility. Otherwise the compiler may load the address from the global
 * offset table, and GNU ld for arm64 silently resolves such an entry to the
 * start of the section, which is the wrong data. */
#define EMBED_FILE(name, path) \
	__asm__(".pushsection .rodata\n" \
	        #name ": .incbin \"" path "\"\n" \
	        ".byte 0\n" \
	        ".popsection\n"); \
	extern __attribute__((visibility("hidden"))) const char name[]

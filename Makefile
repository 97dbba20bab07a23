# make            build the programs into build/
# make check      run the unit tests; scripts/check runs all checks
# make fault      make every system call fail or crash once; use with SAN=1
# make fuzz       build the fuzzers into build-fuzz/ with clang
# make fuzz-replay   run the saved fuzzer inputs
# make coverage   measure which lines the tests run; see scripts/coverage
# make layers     check the include order and the exported names
# make install    install; accepts DESTDIR= and PREFIX=/usr/local
# make deb        build a Debian package into build/
# make dist       build the static release files into build/dist/release/
# V=1 shows commands; SAN=1 builds with ASan and UBSan; CC= selects a compiler.

# Searching the built-in rules would take most of the time of a small build.
MAKEFLAGS += --no-builtin-rules
.SUFFIXES:

PREFIX  ?= /usr/local
BUILD   ?= build
ifeq ($(origin CC),default)
CC      := $(shell scripts/compiler)
endif

# The libraries and their minimum versions, as listed in docs/install.md.
LIBRARIES := libcurl=7.87 libcrypto=3.0 libzstd=1.4.8 libarchive=3.4.3 \
             yaml-0.1=0.2.2 libprotobuf-c=1.3.3 jansson=2.13 \
             libmicrohttpd=0.9.72 libxxhash=0.8.0 expat=2.2.10
PKGS := $(foreach l,$(LIBRARIES),$(firstword $(subst =, ,$l)))
WARN := -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wvla -Wformat=2 \
        -Wmissing-prototypes -Wstrict-prototypes -Wundef
ifdef WERROR
WARN += -Werror
endif
STD  := -std=c23
OPT  ?= -O2 -g
HARD := -fPIE -fstack-protector-strong
ifdef SAN
HARD += -fsanitize=address,undefined -fno-sanitize-recover=undefined \
        -fno-omit-frame-pointer
else ifeq ($(findstring -O0,$(OPT)),)
HARD += -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
endif
CPPFLAGS += -D_GNU_SOURCE -Ilib -I. -I$(BUILD)/gen
# The target `requirements` reports missing libraries.
PKG_CFLAGS := $(shell pkg-config --cflags $(PKGS) 2>/dev/null)
ALL_CFLAGS = $(STD) $(OPT) $(WARN) $(HARD) -UNDEBUG $(CFLAGS) $(PKG_CFLAGS)
# libarchive needs libxml2 only for a format that we do not use.
LDLIBS = $(filter-out -lxml2,\
           $(shell pkg-config $(if $(STATIC),--static) --libs $(PKGS))) -lpthread
# Do not export our symbols: they would replace those of a shared library that
# uses the same name, such as yaml_free() in libyaml.  Other archives must export
# theirs, because clang links the malloc() of ASan from one.
ALL_LDFLAGS = $(if $(STATIC),-static-pie,-pie) \
              -Wl,-z,relro,-z,now -Wl,--as-needed \
              -Wl,--exclude-libs,liblifeboat.a:libprograms.a \
              $(filter -fsanitize=%,$(HARD)) $(LDFLAGS)

Q := $(if $(V),,@)
say = $(if $(V),,@printf '  %-5s %s\n' $(1) $(2))

# The other program names are symbolic links to lifeboat.
PARTS    := snapshotd restore provision
LINKS    := $(PARTS:%=lifeboat-%)
PROGRAMS := lifeboat $(LINKS)
HELPERS  := $(BUILD)/lifeboat-onhost $(BUILD)/lifeboat-probe
PROTOS   := $(wildcard lib/*/*/*.proto)
PB_C     := $(PROTOS:lib/%.proto=$(BUILD)/gen/%.pb-c.c)
LIB_SRC  := $(wildcard lib/*/*/*.c)
LIB_OBJ  := $(LIB_SRC:%.c=$(BUILD)/%.o) $(PB_C:.c=.o)
LIB      := $(BUILD)/liblifeboat.a
UNIT     := $(patsubst %.c,$(BUILD)/%,$(wildcard tests/unit/*/*_test.c \
                                 tests/unit/*/*/*_test.c))

# The man pages and the completions are generated from the option tables.
all: $(foreach p,$(PROGRAMS:%=$(BUILD)/%),\
       $(p) $(p).8 $(p).bash $(p).zsh $(p).fish) \
     $(HELPERS) $(BUILD)/monitoring.yml
lib: $(LIB)

$(BUILD)/%.8: $(BUILD)/%
	$(Q)$< --man > $@
$(BUILD)/%.bash: $(BUILD)/%
	$(Q)$< --completion > $@
$(BUILD)/%.zsh: $(BUILD)/%
	$(Q)$< --completion-zsh > $@
$(BUILD)/%.fish: $(BUILD)/%
	$(Q)$< --completion-fish > $@

$(BUILD)/monitoring.yml: share/in-cluster/monitoring.yml.in \
                         share/prometheus/lifeboat.rules.yml
	$(Q)mkdir -p $(@D)
	$(Q)(cat $< && sed '/^#/d; s/^./  &/' $(word 2,$^)) > $@

$(LIB): $(LIB_OBJ)
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) rcs $@ $^

# Every object waits for the generated code, and so for this check.
requirements:
	$(Q)ok=true; scripts/compiler --check $(CC) || ok=false; \
	for l in $(LIBRARIES); do \
	    pkg-config --atleast-version=$${l#*=} $${l%=*} && continue; \
	    echo "error: $${l%=*} $${l#*=} or newer is required; found:" \
	        "$$(pkg-config --modversion $${l%=*} 2>/dev/null || echo none)"; \
	    ok=false; \
	done >&2; \
	$$ok || echo "hint: see 'Build from source' in docs/install.md" >&2; $$ok

$(BUILD)/gen/%.pb-c.c $(BUILD)/gen/%.pb-c.h: lib/%.proto | requirements
	$(call say,PROTO,$<)
	$(Q)mkdir -p $(@D) && protoc-c --proto_path=lib --c_out=$(BUILD)/gen $<

# Warnings are disabled for generated code.
$(BUILD)/gen/%.o: $(BUILD)/gen/%.c
	$(call say,CC,$<)
	$(Q)$(CC) $(CPPFLAGS) $(STD) $(OPT) $(HARD) -w -c -o $@ $<

define compile
$(call say,CC,$<)
$(if $(wildcard $(@D)),,$(Q)mkdir -p $(@D))
$(Q)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) -MMD -MP -c -o $@ $<
endef
$(BUILD)/%.o: %.c | $(PB_C)
	$(compile)
# build/lifeboat is the program, so its objects need another directory.
$(BUILD)/lifeboat-objects/%.o: lifeboat/%.c | $(PB_C)
	$(compile)

# lifeboat includes the agents, so that a static build is a single file.
$(BUILD)/agent/%/entry.o: CPPFLAGS += -Dmain=agent_$*_main
$(BUILD)/agent/%/entry.o: WARN += -Wno-missing-prototypes
$(BUILD)/agent/%/entry.o: agent/%/main.c | $(PB_C)
	$(compile)

# The compiler does not report embedded files (embed.h) as dependencies.
$(patsubst %.c,$(BUILD)/%.o,$(shell grep -l '^EMBED_FILE' $(LIB_SRC))): \
    $(wildcard share/kubernetes/* share/hosts/*)
$(BUILD)/agent/node/node_rehearsal.o: share/hosts/rehearsal.sh
$(BUILD)/agent/service/service_dir.o: share/hosts/discard_service.sh
$(BUILD)/snapshotd/monitor/status_page.o: share/status/page.css
$(BUILD)/snapshotd/install/install_config.o: share/debian/snapshotd.yml
$(BUILD)/snapshotd/install/install_service.o: \
    share/systemd/lifeboat-snapshotd.service.in

objects_in = $(patsubst %.c,$(BUILD)/%.o,$(wildcard $1/*.c $1/*/*.c))
PROG_OBJ := $(foreach p,$(PARTS),$(call objects_in,$(p))) \
    $(patsubst lifeboat/%.c,$(BUILD)/lifeboat-objects/%.o,\
      $(wildcard lifeboat/*.c))
AGENT_OBJ := $(patsubst %/main.o,%/entry.o,$(call objects_in,agent))

# Only this object depends on the commit.  It precedes the library, and so replaces
# the library's copy; see commit.c.
COMMIT     := $(shell scripts/version --commit)
COMMIT_OBJ := $(BUILD)/commit.o
ifneq ($(COMMIT),$(file <$(BUILD)/commit.txt))
.PHONY: $(COMMIT_OBJ)
endif
$(COMMIT_OBJ): private CPPFLAGS += -DLIFEBOAT_COMMIT='"$(COMMIT)"'
$(COMMIT_OBJ): lib/util/base/commit.c | $(PB_C)
	$(compile)
	$(Q)echo $(COMMIT) >$(BUILD)/commit.txt

$(BUILD)/lifeboat: $(COMMIT_OBJ) $(PROG_OBJ) $(AGENT_OBJ) $(LIB)
$(BUILD)/lifeboat-onhost: $(COMMIT_OBJ) \
    $(filter-out $(BUILD)/agent/probe/%,$(call objects_in,agent)) $(LIB)
$(BUILD)/lifeboat-probe: $(call objects_in,agent/probe) $(LIB)
$(BUILD)/lifeboat $(HELPERS):
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS)
$(LINKS:%=$(BUILD)/%): $(BUILD)/lifeboat
	$(Q)ln -sf lifeboat $@

include tests/tests.mk

layers: all $(LIB)
	$(Q)BUILD=$(BUILD) scripts/layers

# Compiler flags for tools such as clang-tidy.  Nothing else may be printed.
print-flags: say =
print-flags: $(PB_C)
	@printf '%s\n' '$(CPPFLAGS) $(STD) $(PKG_CFLAGS)'

# ---- installation ----

BINDIR  := $(PREFIX)/bin
MANDIR  := $(PREFIX)/share/man/man8
COMPDIR := $(PREFIX)/share/bash-completion/completions
ZSHDIR  ?= $(PREFIX)/share/zsh/site-functions
FISHDIR := $(PREFIX)/share/fish/vendor_completions.d
UNITDIR ?= $(PREFIX)/lib/systemd/system
UNITS   := lifeboat-snapshotd.service lifeboat-drill@.service \
           lifeboat-drill@.timer
DATADIR := $(PREFIX)/share/lifeboat
LIBDIR  := $(PREFIX)/lib/lifeboat
DOCDIR  := $(PREFIX)/share/doc/lifeboat
I := install -D -m

install: all
	$(Q)$(I) 755 $(BUILD)/lifeboat $(DESTDIR)$(BINDIR)/lifeboat
	$(Q)set -e; for p in $(LINKS); do \
	    ln -sf lifeboat $(DESTDIR)$(BINDIR)/$$p; \
	done
	$(Q)set -e; for p in $(PROGRAMS); do \
	    $(I) 644 $(BUILD)/$$p.8 $(DESTDIR)$(MANDIR)/$$p.8; \
	    $(I) 644 $(BUILD)/$$p.bash $(DESTDIR)$(COMPDIR)/$$p; \
	    $(I) 644 $(BUILD)/$$p.zsh $(DESTDIR)$(ZSHDIR)/_$$p; \
	    $(I) 644 $(BUILD)/$$p.fish $(DESTDIR)$(FISHDIR)/$$p.fish; \
	done
	$(Q)$(I) 755 -t $(DESTDIR)$(LIBDIR) $(HELPERS)
	$(Q)set -e; for u in $(UNITS); do \
	    $(I) 644 share/systemd/$$u.in $(DESTDIR)$(UNITDIR)/$$u; \
	    sed -i 's|@BINDIR@|$(BINDIR)|g; s|@DATADIR@|$(DATADIR)|g' \
	        $(DESTDIR)$(UNITDIR)/$$u; \
	done
	$(Q)$(I) 644 -t $(DESTDIR)$(DATADIR) share/prometheus/lifeboat.rules.yml \
	    share/snapshotd.yml.example share/systemd/50-dynamic-user.conf.example
	$(Q)$(I) 644 -t $(DESTDIR)$(DATADIR)/in-cluster $(BUILD)/monitoring.yml \
	    share/in-cluster/lifeboat.yml share/in-cluster/dashboard.json
	$(Q)$(I) 644 -t $(DESTDIR)$(DOCDIR) \
	    $(filter-out docs/contributing.md,$(wildcard docs/*.md)) \
	    $(wildcard docs/*.svg docs/*.png)
	$(Q)$(I) 644 -t $(DESTDIR)$(DOCDIR)/reference docs/reference/*.md

uninstall:
	rm -f $(foreach p,$(PROGRAMS),$(DESTDIR)$(BINDIR)/$(p) \
	    $(DESTDIR)$(MANDIR)/$(p).8 $(DESTDIR)$(COMPDIR)/$(p) \
	    $(DESTDIR)$(ZSHDIR)/_$(p) $(DESTDIR)$(FISHDIR)/$(p).fish)
	rm -f $(addprefix $(DESTDIR)$(UNITDIR)/,$(UNITS))
	for d in "$(DATADIR)" "$(LIBDIR)" "$(DOCDIR)"; do \
	    case $$d in \
	    */lifeboat) rm -rf "$(DESTDIR)$$d" || exit ;; \
	    *) echo "keeping $$d, which other programs may use" ;; \
	    esac; \
	done

deb: all
	+$(Q)scripts/deb $(BUILD)

# ARCHS=amd64 builds only one architecture.
dist:
	+$(Q)scripts/dist $(ARCHS)

clean:
	rm -rf $(BUILD)

.PHONY: all lib check unit-tests fault fault-tests fuzz fuzz-tests fuzz-replay \
        layers print-flags clean install uninstall deb dist requirements
.SECONDARY:
.DELETE_ON_ERROR:
# `make dist` has its own builds, and root directories with names such as init.d.
-include $(shell find $(BUILD) -path $(BUILD)/dist -prune -o -name '*.d' -print \
                 2>/dev/null)

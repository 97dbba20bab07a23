# Rules that build and run the tests; included by the Makefile.

# Tests can link to the program's objects, except for its main().
PROG_LIB := $(BUILD)/libprograms.a
$(PROG_LIB): $(filter-out %/lifeboat-objects/main.o,$(PROG_OBJ))
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) qcs $@ $^

$(BUILD)/tests/unit/%_test: $(BUILD)/tests/unit/%_test.o $(PROG_LIB) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS) -lcmocka

# The product never writes keys, so the tests have their own client for that.
KV_WRITE_PB := $(BUILD)/gen/tests/etcd/kv_write.pb-c.c
KV_WRITE    := $(BUILD)/tests/etcd/kv_write.o $(KV_WRITE_PB:.c=.o)
$(KV_WRITE_PB): tests/etcd/kv_write.proto $(PB_C)
	$(call say,PROTO,$<)
	$(Q)protoc-c --proto_path=. --proto_path=lib --c_out=$(BUILD)/gen $<
$(KV_WRITE) print-flags: $(KV_WRITE_PB)

unit-tests: $(UNIT)
include $(wildcard tests/*/*.mk)
# RUN passes options to scripts/run-tests.
check: $(UNIT)
	$(Q)scripts/run-tests $(RUN) $^

# take_test.c replaces the calls to etcd.
TAKE_TEST  := tests/unit/backup/take/take_test
TAKE_WRAPS := $(shell sed -n 's/^FAKE.[^,]*, \([a-z0-9_]*\),.*/-Wl,--wrap=\1/p' \
                $(TAKE_TEST).c)
$(BUILD)/$(TAKE_TEST): private ALL_LDFLAGS += $(TAKE_WRAPS)

# transport_choice_test.c replaces the probe of a host.
$(BUILD)/tests/unit/cluster/hosts/transport_choice_test: \
	private ALL_LDFLAGS += -Wl,--wrap=host_probe_run

# retry_test.c replaces the clock.
$(BUILD)/tests/unit/util/net/retry_test: \
	private ALL_LDFLAGS += -Wl,--wrap=clock_monotonic_ms,--wrap=clock_pause

# kubelet_test.c replaces the host of the on-host helper.
KUBELET_TEST := $(BUILD)/tests/unit/agent/node/kubelet_test
$(KUBELET_TEST): $(KUBELET_TEST).o $(BUILD)/agent/node/kubelet.o $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--wrap=file_read -o $@ $^ $(LDLIBS) -lcmocka

# The wrappers in wrap.c intercept the calls that our own objects make.
FAULT  := $(patsubst %.c,$(BUILD)/%,$(wildcard tests/fault/*_fault.c))
ENGINE := $(patsubst %,$(BUILD)/tests/fault/%.o,torture engine order wrap)
WRAPS  := $(shell sed -n 's/^CALL.[^,]*, \([a-z0-9_]*\),.*/-Wl,--wrap=\1/p' \
            tests/fault/wrap.c)
$(BUILD)/tests/fault/%_fault: $(BUILD)/tests/fault/%_fault.o $(ENGINE) \
                              $(PROG_LIB) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(WRAPS) -o $@ $^ $(LDLIBS)

fault-tests: $(FAULT)
# Start the longest test first, so that it does not run alone at the end.
LONGEST := $(BUILD)/tests/fault/take_fault
fault: $(FAULT)
	$(Q)scripts/run-tests --limit 1800 $(filter $(LONGEST),$^) \
	    $(filter-out $(LONGEST),$^)

# A fuzz target is linked with libFuzzer, or with replay.c to run saved inputs.
FUZZ := $(patsubst %.c,$(BUILD)/%,$(wildcard tests/fuzz/*_fuzz.c))
FUZZ_WITH ?= $(BUILD)/tests/fuzz/replay.o
$(BUILD)/tests/fuzz/%_fuzz: $(BUILD)/tests/fuzz/%_fuzz.o $(PROG_LIB) $(LIB) \
                            $(filter %.o,$(FUZZ_WITH))
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(filter -%,$(FUZZ_WITH)) $(LDLIBS)

fuzz-tests: $(FUZZ)
fuzz:
	$(MAKE) CC=clang-$(shell scripts/compiler --llvm) SAN=1 BUILD=build-fuzz \
	    CFLAGS=-fsanitize=fuzzer-no-link FUZZ_WITH=-fsanitize=fuzzer fuzz-tests
fuzz-replay: $(FUZZ)
	$(Q)scripts/run-tests $(foreach t,$(FUZZ:$(BUILD)/tests/fuzz/%_fuzz=%),\
	    "$(BUILD)/tests/fuzz/$t_fuzz tests/fuzz/corpus/$t")

# Compile the tests without linking them, to see a compiler's warnings.
test-objects: $(addsuffix .o,$(UNIT) $(FAULT) $(FUZZ)) $(ENGINE) \
              $(FAKE_SRC:%.c=$(BUILD)/%.o)
.PHONY: test-objects

coverage:
	$(Q)MAKEFLAGS= scripts/coverage
.PHONY: coverage

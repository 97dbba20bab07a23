# Helper programs for the tests against real etcd servers.

ETCD_TESTS := $(BUILD)/tests/etcd/probe $(BUILD)/tests/etcd/follow \
              $(BUILD)/tests/etcd/merge_reports $(BUILD)/tests/etcd/store_contract \
              $(BUILD)/tests/etcd/share.so $(BUILD)/tests/etcd/make_history \
              $(BUILD)/tests/unit/db/mvcc/row_index_test $(BUILD)/tests/bench/fill

etcd-tests: $(ETCD_TESTS)

$(addprefix $(BUILD)/tests/etcd/,probe follow make_history): %: %.o $(KV_WRITE) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS)

$(BUILD)/tests/etcd/merge_reports: %: %.o $(PROG_LIB) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS)

$(BUILD)/tests/etcd/store_contract: %: %.o $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS) -lcmocka

$(BUILD)/tests/etcd/share.so: tests/etcd/share.c
	$(call say,LD,$@)
	$(Q)mkdir -p $(@D) && $(CC) -D_GNU_SOURCE $(STD) -O2 $(WARN) -fPIC \
	    -shared -o $@ $<

.PHONY: etcd-tests
